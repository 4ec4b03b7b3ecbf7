//! Finds shortfalls: rewards that a participant did not get, and their causes. All screens of `taonet explain` find
//! them through [`Pay`], so they give the same causes.

use super::{Executed, Node};
use crate::cli::output::CliError;
use taonet_chain::{AccountId, state::StateRead};
use taonet_explain::{
    epoch::pay::{Participant, Pay, Shortfall},
    screen,
};
use taonet_support::layout::pastable;

/// The most subnets whose epochs run again for one screen.
const MAX_SUBNETS: usize = 8;

/// The shortfalls that a screen reports.
#[derive(Default)]
pub(super) struct MissingRewards {
    pub(super) shortfalls: Vec<Shortfall>,
    /// The shortfalls as text. Further sentences name the subnets that could not be examined.
    pub(super) sentences: Vec<String>,
}

impl Node {
    /// Calls `read` with the analysis of a subnet's rewards after the block `height`. `last` is the subnet's last epoch
    /// up to that block.
    pub(super) fn with_rewards<T>(
        &self,
        netuid: u16,
        height: u64,
        last: Option<&Executed<'_>>,
        read: impl FnOnce(Pay<'_>) -> T,
    ) -> Result<T, CliError> {
        let now = self.client.state_after(height);
        let names = self.names.all();
        let parts = last.map(|last| (&last.epoch, &last.trace, &last.before as &dyn StateRead));
        let value = read(Pay::new(netuid, parts, (&now, height), &names));

        // The states are fetched from the node as they are read, and report a failed request only in `finish`.
        if let Some(last) = last {
            last.before.finish()?;
        }
        now.finish()?;

        Ok(value)
    }

    /// The shortfalls that `select` finds on a subnet. They only supplement a screen, so an epoch that cannot be
    /// explained results in a sentence and not in an error.
    fn shortfalls_on_subnet(
        &self,
        netuid: u16,
        height: u64,
        select: impl FnOnce(Pay<'_>, Option<&Executed<'_>>) -> Vec<Shortfall>,
    ) -> MissingRewards {
        let find = || {
            let subnet = self.client.ask(async |client| client.at(height).subnet(netuid).await)?;
            let last = if subnet.last_epoch_block > subnet.registered_at {
                Some(Executed::new(&self.client, subnet.last_epoch_block, netuid, 0, &self.names.all())?)
            } else {
                None
            };
            self.with_rewards(netuid, height, last.as_ref(), |pay| select(pay, last.as_ref()))
        };

        match find() {
            Ok(shortfalls) => MissingRewards { sentences: screen::told(&shortfalls), shortfalls },
            Err(CliError { error, .. }) => {
                let sentence =
                    format!("Could not check for missing rewards on subnet {netuid}: {}", error.sentence);
                MissingRewards { shortfalls: Vec::new(), sentences: vec![sentence] }
            }
        }
    }

    /// The shortfalls of participants, who are listed by subnet. Only the first [`MAX_SUBNETS`] subnets are examined.
    pub(super) fn shortfalls(&self, subnets: &[(u16, Vec<Participant>)]) -> MissingRewards {
        let mut all = MissingRewards::default();
        for (netuid, participants) in subnets.iter().take(MAX_SUBNETS) {
            let missing = self.shortfalls_on_subnet(*netuid, self.height, |pay, _| {
                participants.iter().filter_map(|participant| pay.shortfall(*participant)).collect()
            });
            all.shortfalls.extend(missing.shortfalls);
            all.sentences.extend(missing.sentences);
        }

        if let Some((netuid, _)) = subnets.get(MAX_SUBNETS) {
            all.sentences.push(pastable(format!(
                "Subnets {netuid} and above were not checked. Run: taonet explain payment stakers -u {netuid}"
            )));
        }

        all
    }

    /// The shortfalls of a neuron in the subnet's last epoch up to the block `height`. `has_uid` says whether the
    /// neuron is still registered.
    pub(super) fn shortfalls_of_neuron(
        &self,
        netuid: u16,
        height: u64,
        hotkey: AccountId,
        has_uid: bool,
    ) -> MissingRewards {
        self.shortfalls_on_subnet(netuid, height, |pay, last| {
            let address = hotkey.to_string();
            let neuron =
                last.and_then(|last| last.epoch.neurons.iter().find(|neuron| neuron.hotkey == address));
            let Some(neuron) = neuron else { return Vec::new() };

            // A deregistered neuron has no next epoch, so leave out what is said about that.
            let mut shortfalls = pay.of_neuron(neuron.uid);
            if !has_uid {
                for shortfall in &mut shortfalls {
                    shortfall.since.clear();
                }
            }
            shortfalls
        })
    }
}
