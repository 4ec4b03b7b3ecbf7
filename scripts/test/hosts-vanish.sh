#!/bin/sh
# Hosts that vanish without closing their sockets lose their connections, and a paused node on a slow link keeps its
# own. Each host is a network namespace. It needs `ip`, `tc`, and root or user namespaces.
set -eu
# All hosts and their processes end with this script.
[ $$ = 1 ] || {
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    trap 'exit 130' INT TERM
    unshare --map-root-user --net --pid --mount-proc --kill-child sh "$0" "$work"
    exit
}

cd "$(dirname "$0")/../.."
. scripts/common.sh

# Starts the node $1 on the host of the same name.
start() {
    ip netns exec "$1" taonet node --dir "net/$1" >> "$1.log" 2>&1 &
    echo $! > "$1.pid"
}
# Takes the host $1 off the network before its node can say goodbye.
vanish() {
    ip -netns "$1" address flush dev eth0
    kill -KILL "$(cat "$1.pid")"
    wait "$(cat "$1.pid")" 2>/dev/null || true
}
# Runs a command of taonet against the node $1.
ask() {
    host=$1
    shift
    ip netns exec "$host" taonet --json --rpc 127.0.0.1:9850 "$@"
}
account() { ask "$1" query status | awk -F'"' '$2 == "node_id" { print $4 }'; }
# Repeats a command until its output matches $1.
awaits() {
    pattern=$1
    shift
    for _ in $(seq 400); do
        "$@" 2>&1 | grep -q "$pattern" && return
        sleep 0.3
    done
    say "$* never showed $pattern"
    return 1
}

PATH="$(program_folder):$PATH:/usr/sbin"
export TAONET_HOME="$1/home"
cd "$1"
trap 'tail ./*.log >&2' EXIT
trap 'exit 130' INT TERM

mount -t tmpfs tmpfs /run
ip link add switch up type bridge
for number in 0 1 2 3; do
    ip netns add n$number
    ip link add host$number up master switch type veth peer name eth0 netns n$number
    printf 'address add 10.0.0.1%s/24 dev eth0\nlink set eth0 up\nlink set lo up\n' $number |
        ip -netns n$number -batch -
done
tc qdisc add dev host2 root tbf rate 256kbit burst 4k latency 2s

taonet --quiet export nodes net --blocks 1s --hosts 10.0.0.10,10.0.0.11,10.0.0.12,10.0.0.13 >/dev/null 2>&1
sed -i 's|^listen = .*|listen = ["/ip4/0.0.0.0/tcp/30333", "/ip6/::/tcp/30333"]|' net/n?/node.toml
sed -i 's|^peers = \[|&"/ip4/10.0.1.1/tcp/1", "/dns/nowhere.invalid/tcp/1", |' net/n0/node.toml
for node in n0 n1 n2 n3; do start $node; done
for node in n0 n1 n2 n3; do awaits '"peers": 3' ask $node query status; done
moved=$(account n1)
paused=$(account n2)
gone=$(account n3)

say "n2 is paused, n1 comes back at another address, and n3 stays away"
kill -STOP "$(cat n2.pid)"
vanish n1
ip -netns n1 address add 10.0.0.21/24 dev eth0
start n1
vanish n3
awaits "disconnected.*$moved" cat n0.log
awaits "disconnected.*$gone" cat n0.log
kill -CONT "$(cat n2.pid)"

say "blocks need the votes of both n1 and n2"
for _ in 1 2; do awaits '"height"' ask n1 wait block; done
[ "$(grep -c "disconnected.*$paused" n0.log)" = 0 ]

say "n0 names the addresses that it cannot reach"
for failure in '10.0.0.13/tcp/30333: that host is not responding' '10.0.1.1/tcp/1: there is no route' \
    'nowhere.invalid/tcp/1: its host name could not be resolved'; do
    awaits "$failure" ask n0 status
    [ "$(grep -c "$failure" n0.log)" = 1 ]
done
trap - EXIT
say "passed: only the vanished hosts lost their connections"
