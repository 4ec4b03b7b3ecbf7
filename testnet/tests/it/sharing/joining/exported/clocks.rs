//! An authority whose computer's clock is corrected while it runs.

use super::{Export, own_hosts};
use crate::{
    sharing::joining::{Background, status},
    support::{
        clock::Library,
        home::{number, until, with_client},
    },
};

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_an_authority_proposes_blocks_again_once_its_clock_is_corrected() {
    let library = Library::compile();
    let mut clock = library.clock(0);
    let export = Export::new(None, &format!("--consensus stake --blocks 100ms {}", own_hosts(180, 4)));
    let _others = [0, 1, 2].map(|node| export.start(node));
    let _wrong =
        Background::start_with(&export.home, &["node", "--dir", export.node(3, "dir")], clock.variables());

    let rpc = export.node(3, "rpc");
    let height = || number(&status(rpc), "height");
    let wait_for = |goal| until("n3 has the block", || height() >= goal);
    let is_own_block = |block| {
        wait_for(block);
        let block = with_client(rpc, async |client| client.block_at(block).await).expect("a block");
        block.proposer == export.node(3, "account")
    };
    until("n3 answers", || !status(rpc).is_null());

    for seconds in [3_600, -300, 40] {
        clock.set(seconds);
        wait_for(height() + 5);
        clock.set(0);

        let first = height() + 2;
        assert!((first..first + 40).any(is_own_block), "the clock was off by {seconds} s");
    }
}
