#!/bin/sh
# Runs the suite $1 of `make test SUITE=…`, with the other arguments. See docs/contributing/testing.md.
set -eu
cd "$(dirname "$0")/../.."

suite=$1
shift
target=${CARGO_TARGET_DIR:-target}
cargo=${CARGO:-cargo}

# A suite that names its tests gets this limit for each of them, and any other for all together (limit.py).
within() {
    seconds=$(($1 * 60))
    shift
    python3 -B scripts/test/limit.py $seconds "$@"
}

# The minutes that `cargo test` may take.
case $suite in
main | exhaustive | alone | widths) minutes=60 ;;
*) minutes=720 ;;
esac

# Runs `cargo test` with a temporary home, where taonet puts a cache, the logs of failures and what programs save.
cargo_test() (
    # Cargo records paths in these folders, so they must not lead through the temporary home.
    export CARGO_HOME="${CARGO_HOME:-$HOME/.cargo}" RUSTUP_HOME="${RUSTUP_HOME:-$HOME/.rustup}"
    export XDG_CACHE_HOME="${XDG_CACHE_HOME:-$HOME/.cache}"
    # Tests of whole networks mostly wait for blocks, so more of them run than there are cores.
    threads=${RUST_TEST_THREADS:-$(($(sh scripts/build/cores.sh) + 3))}

    home=$(mktemp -d)
    trap 'rm -rf "$home"' EXIT
    # Python's version managers, Git and package managers look for these.
    for name in .asdf .config .gitconfig .local .npmrc .pyenv .tool-versions; do
        [ ! -e "$HOME/$name" ] || ln -s "$HOME/$name" "$home"
    done
    within $minutes env HOME="$home" RUST_TEST_THREADS="$threads" "$cargo" test --locked --workspace --no-fail-fast "$@"
)

# Fails unless these arguments of `cargo test` select a test. Cargo alone would pass.
need_tests() {
    listed=$(cargo_test "$@" --list)
    case $listed in
    *': test'*) ;;
    *)
        echo "error: the suite $suite has no test with such a name" >&2
        echo "try:   another word; the names that begin with exhaustive_ or alone_ need that SUITE" >&2
        exit 1 ;;
    esac
}

# Runs the integration tests that have $1 in their name, even ignored ones.
tests_named() {
    need_tests --test it -- "$1"
    cargo_test --test it -- --include-ignored "$@"
}

case $suite in
main)
    echo "test: compiling the tests (some minutes the first time)" >&2
    [ $# = 0 ] || need_tests --tests -- --skip ::exhaustive_ --skip ::alone_ "$@"
    cargo_test -- --quiet "$@"
    echo "passed${1:+ those named $*}. Skipped: the exhaustive tests, the page in a browser, and the other suites \
of \`make help\`; see docs/contributing/testing.md." ;;
exhaustive)
    need_tests --tests -- --ignored --skip ::alone_ --skip exercise_ "$@"
    cargo_test --tests -- --ignored --skip ::alone_ --skip exercise_ "$@" ;;
alone)
    need_tests --tests -- --ignored --skip ::exhaustive_ --skip exercise_ "$@"
    cargo_test --tests -- --ignored --skip ::exhaustive_ --skip exercise_ --test-threads 1 "$@" ;;
widths)
    for columns in 60 120; do
        echo "widths: the guide in $columns columns" >&2
        export TAONET_GUIDE_COLUMNS=$columns
        tests_named the_guide_fits_the_terminal
    done ;;
page)
    sh scripts/test/page.sh install
    within 10 sh scripts/test/page.sh "$@" ;;
python | launch | unpinned | contracts) within 15 sh "scripts/test/$suite.sh" "$@" ;;
sdk)
    # On a new computer, compiling subxt can take longer than the time limit of a test.
    [ "${1:-subxt}" != subxt ] || sh scripts/test/sdk.sh compile-subxt
    within 15 sh scripts/test/sdk.sh "$@" ;;
last-release) within 30 sh scripts/test/last-release.sh "$@" ;;
lessons) within 15 sh scripts/test/python.sh lessons ;;
hosts)
    within 20 sh scripts/test/hosts.sh "$@"
    within 10 sh scripts/test/hosts-vanish.sh ;;
model | image | cluster | vendored) within 20 sh "scripts/test/$suite.sh" "$@" ;;
exercises) within 30 sh scripts/test/exercises.sh ;;
install | arm) within 120 sh "scripts/test/$suite.sh" "$@" ;;
localnet)
    # shellcheck disable=SC2046 # root needs no word
    within 15 $([ "$(id -u)" = 0 ] || echo sudo) timeout 600 python3 -B scripts/test/test_image.py "$target/dist/image" ;;
lockstep) within 720 sh scripts/test/lockstep.sh "$@" ;;
compare-sdk) within 15 sh scripts/test/sdk.sh compare "$@" ;;
ethereum) cargo_test --test ethereum -- "$(cd "${FIXTURES:?name the folder GeneralStateTests}" && pwd)" ;;
neuron)
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    taonet=$(cd "$target/debug" && pwd)/taonet
    subnet=$("$taonet" --quiet init "$work/coins")
    within 60 env -u CARGO_TARGET_DIR "$cargo" build --locked --manifest-path "$subnet/neuron/Cargo.toml"
    within 10 env TAONET_HOME="$work" "$taonet" up --setup "$subnet/subnet.toml" --until-epoch 2
    within 30 env TAONET_HOME="$work" "$taonet" drill --setup "$subnet/subnet.toml" cashier \
        --skip request-limit,pruned-state,runtime-upgrade ;;
scenarios)
    for way in "" "--on cluster" --broken "--on processes"; do
        # shellcheck disable=SC2086 # a flag and its value
        within 60 "$target/debug/taonet" scenario run $way "$@"
    done ;;
storm)
    within 720 "$target/release/taonet" sim storm --nodes 4..10 --seeds 0..1000 --hours 1 "$@"
    within 720 "$target/release/taonet" sim storm --nodes 4..10 --seeds 0..100 --hours 1 --consensus stake "$@"
    export TAONET_LOSSES=20
    tests_named any_nodes
    sh scripts/test/suite.sh storm-operators ;;
storm-operators)
    export TAONET_OPERATOR_SEEDS="${SEEDS:-0..200}"
    tests_named storm_of_operators --nocapture ;;
mutations) within 720 sh scripts/test/mutations.sh "$@" ;;
fuzz)
    # These test programs run for long enough to be worth optimizing (.cargo/config.toml).
    export RUSTC_WORKSPACE_WRAPPER=
    export TAONET_FUZZ_TIMES="${TIMES:-100}" TAONET_FUZZ_SEED="${SEED:-$(date +%s)000}"
    echo "fuzz: seeds from $TAONET_FUZZ_SEED on; a seed that fails is printed with the command that runs it again" >&2
    cargo_test --test fuzz
    cargo_test --lib fuzz
    tests_named fuzz_ ;;
soak)
    export TAONET_SOAK_BLOCKS="${BLOCKS:-100000}"
    tests_named memory_and_disk --nocapture ;;
*)
    printf 'error: there is no suite %s\ntry:   make help\n' "$suite" >&2
    exit 2 ;;
esac
