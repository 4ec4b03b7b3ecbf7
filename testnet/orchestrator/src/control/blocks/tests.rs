//! Tests of block production that need no running network.

use super::time::{self, Absence, Absent, Productions, TimeControl, list, remedies};
use taonet_api::proto::Production;

#[test]
fn a_warp_keeps_a_validator_active_unless_it_is_or_will_be_offline() {
    let stays = |policy| time::stays_online(Some(policy), 200);
    assert_eq!(["lazy:3", "cabal:offline", "offline:100..200"].map(stays), [true; 3]);
    assert_eq!(["offline", "lazy:3+offline:100..201", "offline:300..400"].map(stays), [false; 3]);
}

fn say(all: &[Production]) -> Productions {
    Productions((0..).zip(all).map(|(index, one)| (format!("n{index}"), *one)).collect())
}

#[test]
fn a_paused_network_says_how_to_make_a_block() {
    let sentence = |all: &[Production]| say(all).sentence();
    assert_eq!(sentence(&[]), None);
    assert_eq!(sentence(&[Production::Interval; 2]), None);
    let by_hand = "blocks: manual; use `taonet dev mine` or `taonet dev blocks interval`";
    assert_eq!(sentence(&[Production::Manual; 2]).as_deref(), Some(by_hand));
    let each = "blocks: one per transaction; reset with `taonet dev blocks interval`";
    assert_eq!(sentence(&[Production::Instant]).as_deref(), Some(each));
}

#[test]
fn a_node_that_differs_is_named() {
    let all = say(&[Production::Interval, Production::Manual]);
    assert!(all.is_held() && all.common().is_none());
    let sentence = all.sentence().expect("a sentence");
    assert!(sentence.contains("mode differs between nodes: n0 interval, n1 manual"), "{sentence}");
}

#[test]
fn an_absent_node_is_named_with_a_remedy() {
    let absent = |name: &str, cause| Absent { name: name.to_owned(), cause };
    let all = [absent("n0", Absence::Ended), absent("n2", Absence::Paused), absent("n3", Absence::Silent)];
    assert_eq!(list(&all), "n0 is not running, n2 is paused, n3 is not responding");
    assert_eq!(remedies(&all[..2]), "taonet net restart n0; taonet net resume n2");
    let control = TimeControl {
        nodes: Vec::new(),
        absent: all[..1].to_vec(),
        validators: Vec::new(),
        turn: Default::default(),
    };
    let error = control.need_all().expect_err("n0 is absent");
    assert_eq!(error.sentence, "n0 is not running, but this command needs all nodes");
}
