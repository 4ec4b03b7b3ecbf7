//! The screens of networks on several computers. Each computer is a loopback address, and only Linux has several.

use super::{WIDTHS, show, start, terminal::assert_fits, write};
use crate::{sharing::joining::free_address, support::home::Home};

#[test]
fn the_screens_of_a_shared_network_fit() {
    for width in WIDTHS {
        let owner = Home::new();
        let guest = Home::new();
        let address = free_address(140);
        show(&owner, &format!("up -d --nodes 1 --bare --blocks instant --no-sync --listen {address}"), width);

        let node = start(&guest, &format!("start --join {address}"), width, "RPC");
        for line in ["status", "authorities list", "authorities set --authority //Bob -y"] {
            show(&owner, line, width);
        }
        show(&guest, &format!("status --rpc http://{address}"), width);
        assert_fits(&node.interrupt().0, width);
    }
}

#[test]
fn the_screens_of_a_network_on_several_hosts_fit() {
    let address = free_address(141);
    let (host, _port) = address.split_once(':').expect("a port");
    let network = format!("--setup subnet.toml --hosts {host} --insecure");

    for width in WIDTHS {
        let home = Home::new();
        write(
            &home,
            "subnet.toml",
            "network.authorities = 1\n[[subnet]]\nname = 's'\nminers = [{ name = 'm' }]",
        );

        let node = start(&home, &format!("start n0 {network}"), width, "n0");
        let miner = start(&home, &format!("start m {network}"), width, "published");
        assert_fits(&miner.interrupt().0, width);
        assert_fits(&node.interrupt().0, width);
    }
}
