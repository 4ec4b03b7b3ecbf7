#!/bin/sh
# Runs exported Kubernetes manifests with podman, as root: the network pays a miner, survives a killed node, and all
# nodes have the same state root. Arguments replace `--setup FILE` of the export; its network needs four nodes and a
# validator named judge.
set -eu
cd "$(dirname "$0")/../.."
. scripts/common.sh

PATH="$(cd "${CARGO_TARGET_DIR:-target}/dist/image/bin" && pwd):$PATH"
name=taonet-test-$$
work=$(mktemp -d)
clean() {
    podman pod ps -q --filter "name=$name" | xargs -r podman pod rm --force
    podman volume ls -q --filter "name=$name" | xargs -r podman volume rm
    podman network rm "$name"
    rm -rf "$work"
}
trap 'clean >/dev/null' EXIT
trap 'exit 130' INT TERM

cat > "$work/network.toml" <<'END'
[[subnet]]
name = "tour"
validators = [{ name = "judge", stake = 1000 }]
miners = [{ name = "miner" }]
END
[ $# -gt 0 ] || set -- --setup "$work/network.toml"
taonet export kubernetes --name "$name" "$@" > "$work/all.yaml"
cd "$work"
# One file for each object: KIND.NAME.
awk -F'"' '/^---/ { if (text) printf "%s", text > file; text = "" } { text = text $0 "\n" }
    /^kind:/ { kind = $2 } /^  name:/ { file = kind "." $2 } END { printf "%s", text > file }' all.yaml

# Podman has no Services, so each pod gets the name of its Service as an alias.
play() { cat ConfigMap.* "Deployment.$1" | podman play kube --quiet --network "$name:alias=$1" - >/dev/null; }
# Runs a command of taonet in the pod of a node.
ask() {
    container=$(podman ps -q --filter "name=-$name-$1\$")
    shift
    podman exec "$container" taonet --rpc http://localhost:9850 "$@"
}

podman network create "$name" >/dev/null
cat PersistentVolumeClaim.* | podman play kube - >/dev/null
for file in Deployment.*; do play "${file#*.}"; done
ask n0 wait weights judge
# A node that starts late observes some blocks before it votes. Until then the others cannot do without n0.
for node in n1 n2 n3; do ask $node wait epoch; done

say "killing the pod of n0"
pod=$(podman pod ps -q --filter "name=$name-n0")
podman pod kill "$pod" >/dev/null
podman pod rm --force "$pod" >/dev/null
ask n1 wait epoch
ask n1 --json query metagraph 1 | grep '"incentive": [1-9]'

say "starting it again, with its volume and another address"
play "$name-n0"
height=$(($(ask n1 wait block | tr -dc 0-9) + 5))
for node in n0 n1 n2 n3; do
    ask $node wait block $height >/dev/null
    ask $node --json query block $height | grep '"state_root"' >> roots
done
cat roots
[ "$(sort -u roots | wc -l)" = 1 ]
say "passed: four nodes have the same state root at block $height"
