//! The addresses in `node.toml`, and what a node says if they do not work.

use super::{Net, Node, key};
use crate::support::home::{text, until};
use std::net::TcpListener;
use taonet_p2p::Address;

fn port(node: &Node) -> u16 {
    node.address().parse::<Address>().expect("an address").socket().port()
}

fn await_note(net: &Net, node: &Node, words: &str) {
    until(words, || net.status(&[node])["notes"].to_string().contains(words));
}

#[test]
fn a_newcomer_is_told_about_a_wrong_id_and_a_wrong_port_once() {
    let net = Net::new(1);
    let authority = net.start(0, &[]);
    let address = Address::of_host("127.0.0.1", port(&authority));
    let outdated = address.clone().of_node(key(9).account());
    let api = authority.rpc().parse::<Address>().expect("an address");
    let newcomer = net.start_with(1, &format!("bootnodes = ['{outdated}']\npeers = ['{api}']"));

    // The wrong port is reported only after many dials, and the other address has then failed as often.
    for words in [
        format!("cannot connect to {api}: the program on that port is not a taonet peer"),
        format!("cannot connect to {address}: the node at that address has a different key"),
    ] {
        await_note(&net, &newcomer, &words);
        newcomer.logged_after(&words);
        assert_eq!(newcomer.log().matches(&words).count(), 1, "{}", newcomer.log());
        assert!(newcomer.health().contains(&words));
    }
}

#[test]
fn a_newcomer_with_a_wrong_genesis_is_not_told_to_reset_the_authority() {
    let net = Net::new(1);
    let authority = net.start(0, &[]);
    let mistaken = Net::new(2);
    let newcomer = mistaken.start(2, &[&authority]);

    let remedy = || text(&mistaken.status(&[&newcomer])["problems"][0], "remedy").to_owned();
    until("the genesis is named", || remedy().contains("a different genesis"));
    let remedy = remedy();
    assert!(remedy.contains("start n2 from the same") && remedy.matches("aside").count() == 1, "{remedy}");
    await_note(&mistaken, &newcomer, &format!("/tcp/{}: its genesis is", port(&authority)));
}

#[test]
fn a_newcomer_dials_the_external_address_of_an_authority() {
    let net = Net::new(1);
    let forwarder = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let forwarded = forwarder.local_addr().expect("bound").port();
    let authority = net.start_with(0, &format!("external_address = '/dns/localhost/tcp/{forwarded}'"));

    let bootnode = net.start_with(1, &format!("peers = ['/dns/localhost/tcp/{}']", port(&authority)));
    until("the bootnode has a block", || net.ask(&bootnode, "query status")["height"] != 0);
    let _newcomer = net.start_with(2, &format!("bootnodes = ['{}']", bootnode.address()));

    forwarder.set_nonblocking(true).expect("a socket");
    until("the forwarded port is dialed", || forwarder.accept().is_ok());
}

#[test]
fn a_node_that_others_dial_by_name_can_be_discovered() {
    let net = Net::new(1);
    let authority = net.start(0, &[]);
    let bootnode = net.start_with(1, &format!("bootnodes = ['/dns4/localhost/tcp/{}']", port(&authority)));
    until("the bootnode has a block", || net.ask(&bootnode, "query status")["height"] != 0);

    let newcomer = net.start_with(2, &format!("bootnodes = ['{}']", bootnode.address()));
    until("the newcomer has found the authority", || net.ask(&newcomer, "query status")["peers"] == 2);
}

#[test]
fn an_unusable_external_address_is_refused() {
    let net = Net::new(1);
    let of_another = Address::of_host("127.0.0.1", 1).of_node(key(9).account()).to_string();

    for (address, reason) in
        [("nowhere", "invalid address"), ("127.0.0.1:0", "port 0"), (&of_another, "another")]
    {
        let mut node = net.start_with(0, &format!("external_address = '{address}'"));
        until("the node ends", || node.process.try_wait().expect("a child").is_some());

        let log = crate::support::home::on_one_line(node.log().as_bytes());
        assert!(log.contains(reason) && log.contains("node.toml"), "{log}");
    }
}
