//! The limits of a network's description. They are checked before any key is derived, so that a refusal is quick.

use super::{HarnessError, NetworkSpec};
use std::collections::BTreeSet;

/// The maximum number of subnets: one for each netuid.
const MAX_SUBNETS: usize = 4_095;

/// The maximum number of neurons that one subnet lists. It is above the 2,500 slots of the largest subnet, because
/// miners that join later replace others.
pub(super) const MAX_NEURONS_IN_SUBNET: u16 = 4_096;

/// The maximum number of neurons in all subnets together, with the vacant ones: 256 full subnets.
const MAX_NEURONS: usize = 65_536;

/// The maximum number of participants with the default balance of 1,000 TAO. Together they have all TAO.
const MAX_FUNDED: usize = 21_000;

/// Checks the number of subnets and of their neurons. An error has the index of the first subnet that is over a limit.
pub(crate) fn check_sizes(sizes: &[usize]) -> Result<(), (usize, String)> {
    if sizes.len() > MAX_SUBNETS {
        return Err((
            MAX_SUBNETS,
            format!("there are {} subnets, but the limit is {MAX_SUBNETS}", sizes.len()),
        ));
    }

    let mut all = 0;
    for (index, size) in sizes.iter().enumerate() {
        if *size > usize::from(MAX_NEURONS_IN_SUBNET) {
            let sentence = format!(
                "a subnet lists {size} neurons, but the limit is {MAX_NEURONS_IN_SUBNET}; of those listed, \
                 at most 256 can be registered at a time, or 2500 with Null consensus"
            );
            return Err((index, sentence));
        }

        all += size;
        if all > MAX_NEURONS {
            let all = sizes.iter().fold(0_usize, |sum, size| sum.saturating_add(*size));
            return Err((index, format!("the subnets have {all} neurons, but the limit is {MAX_NEURONS}")));
        }
    }

    Ok(())
}

impl NetworkSpec {
    pub(super) fn check_limits(&self) -> Result<(), HarnessError> {
        // The size of a subnet includes the vacant UIDs below the highest chosen one.
        let sizes = self.subnets.iter().map(|subnet| {
            // A UID that cannot be chosen has an error of its own.
            let uids = subnet.members().filter_map(|member| member.uid);
            let slots = uids.filter(|uid| *uid < MAX_NEURONS_IN_SUBNET).max().map_or(0, |uid| uid + 1);
            subnet.members().count().max(slots.into())
        });
        check_sizes(&sizes.collect::<Vec<_>>()).map_err(|(_, sentence)| HarnessError::TooLarge(sentence))?;

        // A participant that is listed as an account has its own balance instead of the default.
        let listed: BTreeSet<&str> = self.accounts.iter().map(|account| account.name.as_str()).collect();
        match self.participants().difference(&listed).count() {
            0..=MAX_FUNDED => Ok(()),
            funded => Err(HarnessError::TooLarge(format!(
                "{funded} participants would get 1,000 TAO each, but the supply covers only {MAX_FUNDED}; use fewer \
                 neurons, or the same names in several subnets"
            ))),
        }
    }
}
