#!/bin/sh
# Stands before rustc while the tests compile. The unit tests of a crate compile the whole crate again, and Cargo gives
# them the crate's optimization. For these crates that takes longer than it saves: see docs/decisions/0002-one-profile.md.
case " $* " in
*" --crate-name taonet_node "*" --test "* | *" --crate-name taonet_p2p "*" --test "*) set -- "$@" -C opt-level=0 ;;
*" --crate-name taonet_neuron "*" --test "*) set -- "$@" -C opt-level=0 ;;
*" --crate-name taonet_subnets "*" --test "*) set -- "$@" -C opt-level=1 ;;
esac
exec "$@"
