//! gRPC: calling a method of another process, over HTTP/2.
//!
//! gRPC code is usually generated from a `.proto` file. This network needs no generator, because all its methods have
//! the same form. They take and return a `google.protobuf.BytesValue`, which is a `Vec<u8>` here, with Borsh inside.

use anyhow::{Context, Result, bail};
use borsh::{BorshDeserialize, BorshSerialize};
use libp2p::futures::FutureExt;
use std::convert::Infallible;
use taonet_mini_ledger::encode;
use tokio::net::TcpListener;
use tonic::transport::{Channel, Server, server::TcpIncoming};
use tonic::{Code, Request, Response, Status, body::Body, client, codegen::http, server};
use tonic_prost::ProstCodec;
use tower::service_fn;

/// The largest request that a server reads. Any transaction fits.
const MAX_REQUEST_BYTES: usize = 1024;

/// Something that answers calls: a node's API, or a miner.
pub trait Service: Clone + Send + Sync + 'static {
    /// Answers one call. The client gets the text of an error.
    fn answer(self, method: String, request: Vec<u8>) -> impl Future<Output = Result<Vec<u8>>> + Send;
}

/// Lets `service` answer all calls that arrive at `listener`.
pub async fn serve(listener: TcpListener, service: impl Service) -> Result<()> {
    // gRPC puts the name of the method into the path of an HTTP request.
    let on_http_request = service_fn(move |request: http::Request<Body>| {
        let service = service.clone();
        let method = request.uri().path().to_owned();
        let on_call = service_fn(move |call: Request<Vec<u8>>| {
            service.clone().answer(method.clone(), call.into_inner()).boxed().map(to_grpc)
        });

        let mut grpc = server::Grpc::new(ProstCodec::default()).max_decoding_message_size(MAX_REQUEST_BYTES);
        async move { Ok::<_, Infallible>(grpc.unary(on_call, request).await) }.boxed()
    });

    let connections = TcpIncoming::from(listener).with_nodelay(Some(true));
    Ok(Server::builder().serve_with_incoming(on_http_request, connections).await?)
}

fn to_grpc(answer: Result<Vec<u8>>) -> Result<Response<Vec<u8>>, Status> {
    answer.map(Response::new).map_err(|error| Status::invalid_argument(format!("{error:#}")))
}

/// A connection to a server on this machine. It opens with the first call, and opens again after it has broken.
pub struct Connection {
    port: u16,
    channel: Channel,
}

impl Connection {
    /// A connection to the server at `port`.
    pub fn to(port: u16) -> Result<Connection> {
        let channel = Channel::from_shared(format!("http://127.0.0.1:{port}"))?.connect_lazy();
        Ok(Connection { port, channel })
    }

    /// Calls `method`, and waits for the answer.
    pub async fn call<T: BorshDeserialize>(&self, method: &str, request: &impl BorshSerialize) -> Result<T> {
        let mut grpc = client::Grpc::new(self.channel.clone());
        grpc.ready().await?;

        let codec = ProstCodec::<Vec<u8>, Vec<u8>>::default();
        let answer = match grpc.unary(Request::new(encode(request)), method.parse()?, codec).await {
            Ok(answer) => answer.into_inner(),
            Err(status) => match status.code() {
                Code::InvalidArgument | Code::OutOfRange => bail!("{}", status.message()),
                _ => bail!("no answer from port {} ({}); is the network up?", self.port, status.message()),
            },
        };
        borsh::from_slice(&answer).context("the server runs other code; start it again")
    }
}
