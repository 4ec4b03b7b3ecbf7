//! The goal of `taonet dev mine` and `warp`: how many blocks it needs, and the shortcut to a halving.
//!
//! A halving comes when enough TAO exists, which in a young network takes millions of blocks. So the missing TAO is
//! minted for [`HOLDER`], and only the last [`LAST`] blocks are mined. With `--no-mint` all of them are mined.

use crate::{network::time::TimeControl, screen::Screen};
use clap::Args;
use taonet_chain::{Call, Keypair, keys::DEV_ACCOUNTS};
use taonet_node::{
    ApiError,
    proto::{Epochs, Mined, mine_request::Until},
};
use taonet_subnets::{
    amount::{MAX_SUPPLY, RAO_PER_TAO, Tao},
    halving::halvings,
};

/// Mining more blocks than this takes minutes.
const MANY: u64 = 5_000;

/// Blocks that are mined before a halving once the missing TAO is minted.
const LAST: u64 = 100;

/// The account that gets the missing TAO. It does not trade.
const HOLDER: &str = "//halving";

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
struct Length {
    /// Mine this number of epochs of the subnet
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    epochs: Option<u64>,
    /// Mine this number of blocks
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    blocks: Option<u64>,
    /// Mine until a block emits half as much; mints the missing TAO if that would take hours
    #[arg(long)]
    until_halving: bool,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Warp {
    #[command(flatten)]
    length: Length,
    /// The subnet whose epochs count
    #[arg(long, short = 'u', default_value_t = 1)]
    netuid: u16,
    /// Mint nothing: mine every block until the halving, even if it takes hours
    #[arg(long, conflicts_with_all = ["epochs", "blocks"])]
    pub(super) no_mint: bool,
}

impl Warp {
    pub(super) fn until(&self) -> Until {
        match (self.length.epochs, self.length.blocks) {
            (Some(count), _) => Until::Epochs(Epochs { netuid: self.netuid.into(), count }),
            (None, Some(count)) => Until::Blocks(count),
            (None, None) => Until::Halving(true),
        }
    }
}

pub(super) struct Goal {
    /// About how many blocks to mine.
    blocks: u64,
    /// What was minted for a halving, in RAO.
    pub(super) minted: u64,
}

impl Goal {
    /// Computes the number of blocks on a paused network, and takes the shortcut to a halving if it may.
    pub(super) async fn new(
        until: &Until,
        may_mint: bool,
        time_control: &TimeControl,
        screen: &mut Screen,
    ) -> Result<Goal, ApiError> {
        let client = time_control.client();
        let blocks = match until {
            Until::Blocks(count) => *count,
            Until::Epochs(Epochs { netuid, count }) => {
                let subnet = client.subnet(u16::try_from(*netuid).unwrap_or_default()).await?;
                let next = subnet.next_epoch_block.unwrap_or_default().saturating_sub(subnet.height);
                next + u64::from(subnet.tempo) * count.saturating_sub(1)
            }
            Until::Halving(_) => {
                let economy = client.economy().await?;
                let (missing, emission) = (missing(economy.issuance), economy.block_emission.max(1));
                let blocks = missing / emission;
                if may_mint && blocks > MANY {
                    let minted = missing - LAST * emission;
                    mint(time_control, minted).await?;
                    let whole = minted / RAO_PER_TAO;
                    screen.line(format!(
                        "the next halving is {blocks} blocks away, which takes hours:\n\
                         minted {whole} τ for {HOLDER}, {LAST} blocks are left (not with --no-mint)"
                    ));
                    return Ok(Goal { blocks: LAST, minted });
                }
                blocks
            }
        };
        if blocks > MANY {
            screen.line(format!("{blocks} blocks to mine; Ctrl-C ends it and keeps the mined blocks"));
        }
        Ok(Goal { blocks, minted: 0 })
    }

    pub(super) fn progress(&self, mined: &Mined, seconds: f64) -> String {
        let speed = mined.blocks as f64 / seconds.max(0.001);
        let left = duration(self.blocks.saturating_sub(mined.blocks) as f64 / speed.max(0.001));
        let (height, blocks, all) = (mined.height, mined.blocks, self.blocks.max(mined.blocks));
        format!(" block {height} · {blocks} of {all} mined · {speed:.0} blocks a second · {left} left")
    }
}

/// The TAO that is missing until the next halving, in RAO.
fn missing(issued: u64) -> u64 {
    let threshold = MAX_SUPPLY - (MAX_SUPPLY >> (halvings(issued) + 1));
    threshold.saturating_sub(issued)
}

/// Submits a transaction that mints TAO in the next block.
async fn mint(time_control: &TimeControl, amount: u64) -> Result<(), ApiError> {
    let key =
        |uri| Keypair::from_uri(uri).map_err(|error| ApiError::invalid(error, "This is a bug: report it."));
    let (signer, account) = (key(DEV_ACCOUNTS[0])?, key(HOLDER)?.account());
    let call = Call::DevFund { account, amount: Tao::new(amount) };
    time_control.client().signer(signer).submit(call).await.map(drop)
}

/// A time in one unit: `45 s`, `12 min`, `22 h`.
fn duration(seconds: f64) -> String {
    match seconds {
        seconds if seconds < 100.0 => format!("{seconds:.0} s"),
        seconds if seconds < 6_000.0 => format!("{:.0} min", seconds / 60.0),
        seconds => format!("{:.0} h", seconds / 3_600.0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_warp_has_one_goal() {
        let until = |epochs, blocks, until_halving| {
            Warp { length: Length { epochs, blocks, until_halving }, netuid: 2, no_mint: false }.until()
        };
        assert_eq!(until(Some(3), None, false), Until::Epochs(Epochs { netuid: 2, count: 3 }));
        assert_eq!(until(None, Some(9), false), Until::Blocks(9));
        assert_eq!(until(None, None, true), Until::Halving(true));
    }

    #[test]
    fn the_next_halving_comes_when_half_of_the_rest_exists() {
        let half = MAX_SUPPLY / 2;
        assert_eq!(missing(0), half);
        assert_eq!(missing(half - 1), 1);
        assert_eq!(missing(half), half / 2);
    }

    #[test]
    fn progress_shows_the_goal_the_speed_and_the_time_left() {
        let goal = Goal { blocks: 8_495_000, minted: 0 };
        let mined = Mined { blocks: 1_000, height: 1_100, ..Mined::default() };
        let text = goal.progress(&mined, 10.0);
        assert_eq!(text, " block 1100 · 1000 of 8495000 mined · 100 blocks a second · 24 h left");
        assert_eq!([duration(7.0), duration(600.0)], ["7 s", "10 min"]);
    }
}
