//! What the program prints. It uses `writeln!`, because `println!` panics when a reader such as `head` has had enough.

use anyhow::Result;
use std::io::{Write, stdout};
use taonet_mini_ledger::{Executed, Header, Neuron, Payout, State, Subnet};

/// A new block: one line, and one for each payout.
pub fn block(executed: &Executed) -> Result<()> {
    let Header { height, author, .. } = executed.block.header;
    let [a, b, ..] = executed.ledger.head;
    let count = executed.block.transactions.len();
    writeln!(stdout(), "block {height:<4} {a:02x}{b:02x}..  by {author:<8} transactions: {count}")?;

    for Payout { netuid, account, role, amount } in &executed.payouts {
        writeln!(stdout(), "  subnet {netuid} pays {account:<8} {amount} alpha ({role:?})")?;
    }
    Ok(())
}

/// The result of a call that has succeeded.
pub fn success(height: u64) -> Result<()> {
    Ok(writeln!(stdout(), "done in block {height}")?)
}

/// The accounts and the subnets.
pub fn state(state: &State) -> Result<()> {
    writeln!(stdout(), "block {}, {} TAO issued", state.height, state.issuance)?;
    for (account, balance) in &state.balances {
        writeln!(stdout(), "  {account:<8} {balance} TAO")?;
    }

    for (netuid, Subnet { pool, neurons, .. }) in &state.subnets {
        writeln!(stdout(), "\nsubnet {netuid}, with {} TAO and {} alpha in its pool", pool.tao, pool.alpha)?;
        writeln!(stdout(), "  UID  account  incentive  dividends  stake")?;
        for (uid, Neuron { account, incentive, dividends, stake, .. }) in neurons.iter().enumerate() {
            writeln!(stdout(), "  {uid:>3}  {account:<8} {incentive:>9}  {dividends:>9}  {stake}")?;
        }
    }
    Ok(())
}
