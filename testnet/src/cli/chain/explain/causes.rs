//! Reads what [`Pay`] needs, so that each screen of `taonet explain` gives the same causes of missing pay.

use super::{Executed, Node};
use crate::cli::output::CliError;
use taonet_chain::{AccountId, state::StateRead};
use taonet_simulator::explain::{
    epoch::pay::{Participant, Pay, Shortfall},
    screen,
};

/// The most subnets whose epochs run again for one screen.
const MAX_SUBNETS: usize = 8;

/// Shortfalls, and the sentences about them and about what is unknown.
pub(super) type Told = (Vec<Shortfall>, Vec<String>);

impl Node {
    /// Calls `ask` with the pay of a subnet after the block `height`. `last` is its last epoch up to that block.
    pub(super) fn pay<T>(
        &self,
        (netuid, height): (u16, u64),
        last: Option<&Executed<'_>>,
        ask: impl FnOnce(Pay<'_>) -> T,
    ) -> Result<T, CliError> {
        let now = self.client.state_after(height);
        let names = self.names.all();
        let parts = last.map(|last| (&last.epoch, &last.trace, &last.before as &dyn StateRead));
        let value = ask(Pay::new(netuid, parts, (&now, height), &names));
        last.map_or(Ok(()), |last| last.before.finish())?;
        Ok(now.finish().map(|()| value)?)
    }

    /// The shortfalls that `ask` finds on a subnet. A screen that is about something else does not fail if the epoch
    /// cannot be explained.
    fn told(
        &self,
        (netuid, height): (u16, u64),
        ask: impl FnOnce(Pay<'_>, Option<&Executed<'_>>) -> Vec<Shortfall>,
    ) -> Told {
        let find = || {
            let subnet = self.client.ask(async |client| client.at(height).subnet(netuid).await)?;
            let last = (subnet.last_epoch_block > subnet.registered_at)
                .then(|| Executed::new(&self.client, subnet.last_epoch_block, netuid, 0, &self.names.all()))
                .transpose()?;
            self.pay((netuid, height), last.as_ref(), |pay| ask(pay, last.as_ref()))
        };
        match find() {
            Ok(shortfalls) => {
                let sentences = screen::told(&shortfalls);
                (shortfalls, sentences)
            }
            Err(CliError { error, .. }) => (
                Vec::new(),
                vec![format!("Whether pay is missing on subnet {netuid} is unknown: {}", error.sentence)],
            ),
        }
    }

    /// The shortfalls of participants, who are listed by subnet.
    pub(super) fn shortfalls(&self, subnets: &[(u16, Vec<Participant>)]) -> Told {
        let mut all = Told::default();
        for (netuid, participants) in subnets.iter().take(MAX_SUBNETS) {
            let (shortfalls, sentences) = self.told((*netuid, self.height), |pay, _| {
                participants.iter().filter_map(|who| pay.shortfall(*who)).collect()
            });
            all.0.extend(shortfalls);
            all.1.extend(sentences);
        }
        if let Some((netuid, _)) = subnets.get(MAX_SUBNETS) {
            all.1.push(format!(
                "For subnet {netuid} and later ones: taonet explain payment stakers -u {netuid}"
            ));
        }
        all
    }

    /// The shortfalls of a neuron in a subnet's last epoch up to a block. For a neuron that has left since, they say
    /// nothing about the next epoch.
    pub(super) fn shortfalls_of_neuron(&self, place: (u16, u64), hotkey: AccountId, has_uid: bool) -> Told {
        self.told(place, |pay, last| {
            let mut neurons = last.iter().flat_map(|last| &last.epoch.neurons);
            let address = hotkey.to_string();
            let own =
                neurons.find(|one| one.hotkey == address).into_iter().flat_map(|one| pay.of_neuron(one.uid));
            own.map(|one| if has_uid { one } else { Shortfall { since: Vec::new(), ..one } }).collect()
        })
    }
}
