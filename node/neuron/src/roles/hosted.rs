//! Runs an author's neurons inside a test, with the loops and the server of their processes.

pub use super::{axons::Axons, own::RoundReport};

use super::{
    activity::Activity,
    chain::Chain,
    miner::{self, Server, own_source},
    own::{Subnet, Validator},
    query::Query,
    validator::ValidatorLoop,
};
use std::{
    io,
    net::SocketAddr,
    path::PathBuf,
    sync::{Arc, Mutex},
    time::Duration,
};
use taonet_api::error::Error;
use taonet_chain::Keypair;
use taonet_subnets::neurons::{MinerPolicy, Policy};
use tokio::{
    runtime::{Builder, Handle, Runtime},
    sync::watch,
};

/// A runtime for an author's program. It has worker threads, so that `block_in_place` works.
pub fn runtime() -> io::Result<Runtime> {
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
    pub axons: Arc<Axons>,
    pub report: Arc<Mutex<RoundReport>>,
}

#[derive(Clone)]
pub enum Role {
    Miner { policy: MinerPolicy, address: SocketAddr },
    Validator { policy: Policy, timeout: Duration, state: PathBuf },
}

impl Role {
    /// A miner with a new port, which stays open until `runtime` ends.
    pub fn miner(
        policy: MinerPolicy,
        subnet: &Subnet,
        axons: &Arc<Axons>,
        runtime: &Handle,
    ) -> io::Result<Role> {
        Ok(Role::Miner { policy, address: Arc::clone(axons).open(subnet.max_bytes, runtime)? })
    }
}

impl Hosted {
    pub fn set_validator(&mut self, validator: Validator) {
        self.subnet.validator = validator;
    }

    /// Returns only if the neuron cannot start.
    pub async fn run(self, chain: &impl Chain, activity: watch::Sender<Activity>) -> Result<(), Error> {
        let Hosted { subnet, key, netuid, role, axons, report } = self;

        match role {
            Role::Miner { policy, address } => {
                let (policy, source) = own_source(&subnet, policy, key.account()).await?;

                let mut server = Server::new(key, netuid, address, policy, source);
                server.max_bytes = Some(subnet.max_bytes);
                server.activity = activity;
                server.is_under_test = true;
                miner::serve_jobs(chain, axons.requests(address), &server).await;
            }
            Role::Validator { policy, timeout, state } => {
                let query = Query { axons: Some(axons), ..Query::new(key, netuid, timeout) };
                let mut validator =
                    ValidatorLoop::own(chain, &subnet, state, query, policy, watch::Sender::default())?;
                validator.activity = activity;
                validator.report = report;
                validator.run().await;
            }
        }
        Ok(())
    }
}
