#!/bin/sh
# Runs exported manifests on a Kubernetes cluster, in a new namespace that enforces the restricted security standard.
# $1 is a context of kubectl. Further arguments go to the export, such as --image REGISTRY/taonet.
set -eu
cd "$(dirname "$0")/../.."
. scripts/common.sh

context=${1:?name a context of kubectl: make test SUITE=cluster ARGS=CONTEXT}
shift
PATH="$(program_folder):$PATH"
namespace=taonet-test-$$
kubectl() { command kubectl --context "$context" --namespace $namespace "$@"; }
# Runs a command of taonet in the validator's pod, through the Service $1.
ask() {
    service=$1
    shift
    kubectl exec deployment/taonet-judge -- taonet --rpc "http://$service:9850" "$@"
}

kubectl create namespace $namespace
work=$(mktemp -d)
trap 'rm -rf "$work"; kubectl get pods; kubectl delete namespace $namespace' EXIT
trap 'exit 130' INT TERM
kubectl label namespace $namespace pod-security.kubernetes.io/enforce=restricted
cat > "$work/network.toml" <<'END'
[[subnet]]
name = "tour"
validators = [{ name = "judge", stake = 1000 }]
miners = [{ name = "miner" }]
END

say "the probes pass, and the network pays its miner"
taonet export kubernetes --setup "$work/network.toml" "$@" | kubectl apply -f -
kubectl wait deployment --all --for condition=available --timeout 5m
ask taonet wait weights judge
ask taonet wait epoch
ask taonet --json query metagraph 1 | grep '"incentive": [1-9]'

say "a deleted pod is replaced, and all nodes have the same state root"
kubectl delete pod -l taonet/member=taonet-n0 --now
height=$(($(ask taonet-n1 wait block | tr -dc 0-9) + 5))
for node in n0 n1 n2 n3; do
    ask taonet-$node wait block $height >/dev/null
    ask taonet-$node --json query block $height | grep '"state_root"' >> "$work/roots"
done
[ "$(sort -u "$work/roots" | wc -l)" = 1 ]

say "the budget spares one of the four nodes"
kubectl wait pdb/taonet --for jsonpath='{.status.disruptionsAllowed}'=1 --timeout 5m
kubectl delete deployment --all

# Compares the field $1 of the command $2, as a Job and on this computer.
# shellcheck disable=SC2086
job() {
    field=$1 words=$2 name=${2%% *}
    shift 2
    taonet export kubernetes --name "$name" --shards 3 "$@" -- $words | kubectl apply -f -
    kubectl wait "job/$name" --for condition=complete --timeout 10m
    kubectl logs -l "job-name=$name" --tail 1 | taonet --json join | jq -e ".$field" > "$work/joined"
    taonet --json --quiet $words | jq ".$field" | diff - "$work/joined"
}
say "joined Jobs have the results of one computer"
job digest "sim storm --short --nodes 4 --seeds 0..3" "$@"
job maps "lab consensus-map --kappa 0.5 --cabal 30,60 --trials 3 --epochs 1 --validators 4" "$@"
say "passed"
