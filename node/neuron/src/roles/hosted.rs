//! Runs an author's neurons inside a test, with the loops and the server of their processes.

use super::{
    activity::Activity,
    chain::Chain,
    miner::{self, Server, own_source},
    own::Subnet,
    query::Query,
    validator::ValidatorLoop,
};
use crate::{error::Error, system::connections::listen};
use std::{net::Ipv4Addr, path::PathBuf, time::Duration};
use taonet_chain::Keypair;
use taonet_subnets::neurons::{MinerPolicy, Policy};
use tokio::{
    runtime::{Builder, Runtime},
    sync::watch,
};

/// A runtime for an author's code. It has worker threads, so that `block_in_place` works, and a miner that computes for
/// a while does not keep the others waiting.
pub fn runtime() -> std::io::Result<Runtime> {
    const MIN_WORKERS: usize = 4;

    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    Builder::new_multi_thread().worker_threads(cores.max(MIN_WORKERS)).enable_all().build()
}

#[derive(Clone)]
pub struct Hosted {
    pub subnet: Subnet,
    pub key: Keypair,
    pub netuid: u16,
    pub role: Role,
}

#[derive(Clone)]
pub enum Role {
    Miner(MinerPolicy),
    Validator { policy: Policy, timeout: Duration, state: PathBuf },
}

impl Hosted {
    /// Returns only if the neuron cannot start.
    pub async fn run(self, chain: &impl Chain, activity: watch::Sender<Activity>) -> Result<(), Error> {
        let Hosted { subnet, key, netuid, role } = self;

        match role {
            Role::Miner(policy) => {
                let (policy, source) = own_source(&subnet, policy, key.account()).await?;
                let (listener, address) = listen((Ipv4Addr::LOCALHOST, 0).into()).await?;

                let mut server = Server::new(key, netuid, address, policy, source);
                server.max_bytes = Some(subnet.max_bytes);
                server.activity = activity;
                server.is_under_test = true;
                miner::serve(chain, listener, &server).await;
            }
            Role::Validator { policy, timeout, state } => {
                let query = Query::new(key, netuid, timeout);
                let mut validator =
                    ValidatorLoop::own(chain, &subnet, state, query, policy, watch::Sender::default())?;
                validator.activity = activity;
                validator.run().await;
            }
        }
        Ok(())
    }
}
