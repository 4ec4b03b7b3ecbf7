//! Waits until the chain has given nodes their seats, or has taken them away.
//!
//! Rules:
//! 1. If blocks come by the clock, an election can be minutes away, so the command gives up its turn meanwhile.
//!    Otherwise it mines the blocks.
//! 2. Other commands may then stop nodes, mine, revert, or change how blocks are made. So after each wait, the command
//!    takes a new turn, and reads the record and the chain again.

use super::{Chain, Members, stays_pending};
use crate::{
    base::failure,
    disk::{NodeRecord, Turn},
    observe::{ANSWER_TIMEOUT, Health, node},
};
use std::{sync::Arc, time::Duration};
use taonet_api::{
    ApiError,
    proto::{Authorities, Production, Standing},
};
use tokio::time::{sleep, timeout};

pub(super) const STAKE: &str = "stake";

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The election for which a command waits.
pub struct Election {
    pub block: u64,
    pub time_left: Duration,
    /// The command that skips the wait, if the network allows that.
    pub warp: Option<String>,
}

/// Tells the user of a wait.
pub(crate) type OnWait<'a> = &'a (dyn Fn(Election) + Sync);

impl Members<'_> {
    /// Waits until all `nodes` have seats if `wanted` is set, and otherwise until none has. Returns a turn, which may
    /// be a new one.
    pub(super) async fn wait_for_seats(
        &mut self,
        nodes: &[NodeRecord],
        wanted: bool,
        mut turn: Arc<Turn>,
        on_wait: OnWait<'_>,
    ) -> Result<Arc<Turn>, ApiError> {
        let mut first_era = None;
        let mut announced = None;

        loop {
            let chain = Chain::in_turn(self.record, &turn).await.map_err(stays_pending)?;
            let now = chain.client.authorities().await?;
            let Some(node) = nodes.iter().find(|node| (standing_of(node, &now).power > 0) != wanted) else {
                return Ok(turn);
            };

            let candidate_since = standing_of(node, &now).candidate_since;
            if is_elected(&now) && candidate_since.is_some() != wanted {
                return Err(seat_unchanged(node, "the change was undone before the election"));
            }
            if now.era >= *first_era.get_or_insert(now.era) + 2 {
                return Err(seat_unchanged(node, "its authority status is unchanged after two elections"));
            }

            let block = election_block(&now, candidate_since);
            let blocks_left = block - now.height;
            if chain.production().await? != Production::Interval {
                chain.mine(blocks_left).await?;
                continue;
            }

            let time_left = Duration::from_millis(blocks_left.saturating_mul(self.record.slot_ms));
            if announced.replace(block) != Some(block) {
                on_wait(Election { block, time_left, warp: chain.warp_command(blocks_left).await? });
            }

            drop(turn);
            chain.wait_for_change(node, &now, node::TIMEOUT + 2 * time_left).await.map_err(stays_pending)?;
            turn = self.record.take_turn("changing the authorities").await?;
        }
    }
}

impl Chain {
    async fn warp_command(&self, blocks: u64) -> Result<Option<String>, ApiError> {
        if !self.client.network_kind().await?.is_open() {
            return Ok(None);
        }
        Ok(Some(Health::of(&self.record).await.snapshot.command(&format!("dev warp --blocks {blocks}"))))
    }

    /// Waits until the era or the candidacy of `node` changes, blocks stop coming by the clock, or a request fails.
    async fn wait_for_change(
        &self,
        node: &NodeRecord,
        before: &Authorities,
        limit: Duration,
    ) -> Result<(), ApiError> {
        let is_unchanged = || async {
            let now = self.client.authorities().await?;
            let has_same_candidacy =
                standing_of(node, &now).candidate_since == standing_of(node, before).candidate_since;
            let is_by_clock = self.production().await? == Production::Interval;
            Ok::<_, ApiError>(now.era == before.era && has_same_candidacy && is_by_clock)
        };

        self.wait(limit, async {
            loop {
                let answer = timeout(ANSWER_TIMEOUT, is_unchanged()).await;
                // After a failure, this gives a killed node time to end, so that it is not chosen again.
                sleep(POLL_INTERVAL).await;

                if !matches!(answer, Ok(Ok(true))) {
                    return Ok(());
                }
            }
        })
        .await
    }
}

/// The last block of this era, or of the next one for a candidate that has joined after the middle of this one.
fn election_block(now: &Authorities, candidate_since: Option<u64>) -> u64 {
    let era_length = now.last_block.saturating_sub(now.first_block).saturating_add(1);
    let is_late =
        now.next_mode == STAKE && candidate_since > Some(now.first_block.saturating_add(era_length / 2));

    // If `era_length` was lowered, the era ends with the next block.
    let end = now.last_block.max(now.height + 1);
    if is_late { end.saturating_add(era_length) } else { end }
}

fn seat_unchanged(node: &NodeRecord, why: &str) -> ApiError {
    let remedy = "`taonet authorities list` shows the candidates and any jailed accounts.".into();
    ApiError { remedy, ..failure(&node.name, why) }
}

pub(super) fn standing_of(node: &NodeRecord, now: &Authorities) -> Standing {
    now.accounts.iter().find(|standing| standing.account == node.authority).cloned().unwrap_or_default()
}

/// Whether stake elects the authorities, now or from the next era on.
pub(super) fn is_elected(authorities: &Authorities) -> bool {
    authorities.mode == STAKE || authorities.next_mode == STAKE
}

/// Whether an account has a seat, and is not just waiting for the end of the era to give it up.
pub(super) fn keeps_seat(standing: &Standing, now: &Authorities) -> bool {
    let has_withdrawn = now.mode == STAKE && standing.candidate_since.is_none();
    let will_be_appointed = now.next_mode != STAKE && standing.appointed;
    standing.power > 0 && (!has_withdrawn || will_be_appointed)
}

/// Whether an account competes for a seat in the coming elections.
pub(super) fn is_eligible(standing: &Standing) -> bool {
    standing.candidate_since.is_some() && standing.stake > 0 && standing.jail.is_none()
}
