//! The pages in which waiting transactions are sent again.

use super::*;

/// A node whose mempool has remarks of these lengths.
fn with_remarks(lengths: impl IntoIterator<Item = usize>) -> TestReplica {
    let mut node = Setup::voting().open();
    for (nonce, length) in (0..).zip(lengths) {
        node.step(Incoming::Submitted(node.remark(nonce, length)));
    }
    node
}

/// The number of transactions in the page that the last step has sent.
fn page(node: &TestReplica) -> Option<usize> {
    node.sent().into_iter().find_map(|(_, sent)| match sent {
        Message::Waiting(transactions) => Some(transactions.len()),
        _ => None,
    })
}

#[test]
fn a_peer_gets_one_page_when_it_has_caught_up() {
    let mut node = with_remarks([0]);

    for (height, expected) in [(0, None), (1, Some(1)), (1, None)] {
        node.report(1, height);
        assert_eq!(page(&node), expected, "at height {height}");
    }
}

#[test]
fn an_empty_page_is_not_sent() {
    let mut node = with_remarks([]);
    node.report(1, 1);
    assert_eq!(page(&node), None);

    node.wait(1_000);
    assert_eq!(page(&node), None);
}

#[test]
fn a_page_has_at_most_256_transactions() {
    let mut node = with_remarks([0; 257]);
    node.report(1, 1);

    assert_eq!(page(&node), Some(256));
}

#[test]
fn a_page_ends_as_soon_as_it_has_64_kib() {
    let quarter = 16 * 1024 - with_remarks([]).remark(0, 0).size();

    for (fourth, expected) in [(quarter - 1, 5), (quarter, 4)] {
        let mut node = with_remarks([quarter, quarter, quarter, fourth, 0, 0]);
        node.report(1, 1);
        assert_eq!(page(&node), Some(expected));
    }
}

#[test]
fn a_transaction_is_sent_again_after_two_slots_but_at_least_a_second() {
    for (slot_ms, period) in [(250, 1_000), (600, 1_200)] {
        let mut node = with_remarks([0]);
        node.replica.config.timing.slot_ms = slot_ms;

        for (ms, expected) in [(1_000, None), (period - 1, None), (1, Some(1))] {
            node.wait(ms);
            assert_eq!(page(&node), expected, "slots of {slot_ms} ms");
        }
    }
}
