//! Calls a gRPC method that has no `.proto` file, because only taonet's own commands use it.

use super::Client;
use crate::ApiError;
use prost::Message;
use tonic::{Status, client::Grpc, codegen::http::uri::PathAndQuery};
use tonic_prost::ProstCodec;

impl Client {
    pub(super) async fn unary<Request, Reply>(
        &self,
        path: &'static str,
        request: Request,
    ) -> Result<Reply, ApiError>
    where
        Request: Message + Send + Sync + 'static,
        Reply: Message + Default + Send + Sync + 'static,
    {
        let mut grpc = Grpc::new(self.connection()).max_decoding_message_size(super::MAX_ANSWER_BYTES);
        grpc.ready().await.map_err(|error| Status::unavailable(error.to_string()))?;

        let codec = ProstCodec::<Request, Reply>::default();
        let reply = grpc.unary(self.request(request), PathAndQuery::from_static(path), codec).await?;
        Ok(reply.into_inner())
    }
}
