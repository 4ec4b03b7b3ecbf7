#!/bin/sh
# Runs the commands of "Plain hosts" in docs/book/many-machines.md on a new Python subnet. Each host is a network
# namespace with a home of its own. It needs `ip`, and root or user namespaces.
set -eu
# All hosts and their processes end with this script.
[ $$ = 1 ] || {
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    trap 'exit 130' INT TERM
    unshare --map-root-user --net --pid --mount-proc --kill-child sh "$0" "$work"
    exit
}

say() { printf 'test-hosts: %s\n' "$*" >&2; }
# Starts a command in the background on the host $1.
on() {
    host=$1
    shift
    TAONET_HOME=$host ip netns exec "$host" "$@" >> "$host.log" 2>&1 &
    echo $! > "$host.pid"
}

repository=$(cd "$(dirname "$0")/.." && pwd)
PATH="$(cd "${CARGO_TARGET_DIR:-target}/release" && pwd):$PATH:/usr/sbin"
export TAONET_HOME="$1/home" PYTHONPATH="$repository/testnet/python" PYTHONDONTWRITEBYTECODE=1
cd "$(taonet --quiet init --python "$1/mood")"
sed -i 's/^authorities = 1/authorities = 4/' subnet.toml
trap 'tail ./*.log >&2' EXIT
trap 'exit 130' INT TERM

mount -t tmpfs tmpfs /run
ip link add switch up type bridge
ip address add 10.0.0.100/24 dev switch
for number in 1 2 3 4 5 6; do
    host=10.0.0.$number
    ip netns add $host
    ip link add host$number up master switch type veth peer name eth0 netns $host
    printf 'address add %s/24 dev eth0\nlink set eth0 up\nlink set lo up\n' $host | ip -netns $host -batch -
done

page=$(awk '/^```/ { fences++; next } fences == 1' "$repository/docs/book/many-machines.md" |
    sed 's/\(.*\)# on \([0-9.]*\)$/on \2 \1/')
eval "$page"

# A node that starts late observes some blocks before it votes. Until then the others cannot do without n3.
taonet wait epoch
say "killing n3"
kill -KILL "$(cat 10.0.0.4.pid)"
taonet wait epoch
taonet wait weights judge
taonet wait epoch
taonet --json query metagraph 1 | python3 -c 'import json, sys
assert {one["name"]: one for one in json.load(sys.stdin)["neurons"]}["smart"]["incentive"] > 0'

say "starting it again with the same command"
eval "$(echo "$page" | grep 'start n3')"
height=$(($(taonet wait block | tr -dc 0-9) + 5))
for number in 1 2 3 4; do
    export TAONET_RPC=http://10.0.0.$number:9850
    taonet wait block $height >/dev/null
    taonet --json query block $height | grep '"state_root"' >> roots
done
[ "$(sort -u roots | wc -l)" = 1 ]
trap - EXIT
say "passed: smart earns, and four nodes have the same state root at block $height"
