# shellcheck shell=sh
# Sourced by the scripts that compile for another system. They define `say` and `die`.

# Makes sure that Rust has its standard library for the target $1. If not, Rust $2 is installed with it below the folder
# $3, and comes first on the PATH.
rust_for() {
    [ ! -d "$(rustc --print target-libdir --target "$1")" ] || return 0
    tools=$3/rust-$2
    if [ ! -f "$tools/installed" ]; then
        command -v micromamba >/dev/null 2>&1 || die "Rust's standard library for $1 is missing" \
            "run \`rustup target add $1\`, or install micromamba, with which this script installs it"
        say "installing Rust $2 with its standard library for $1 into $tools"
        rm -rf "$tools"
        micromamba create -y -q -p "$tools" -c conda-forge --no-deps libgcc libzlib \
            "rust=$2" "rust-std-$1=$2" "rust-std-$(uname -m)-unknown-linux-gnu=$2" >&2
        : > "$tools/installed"
    fi
    export PATH="$tools/bin:$PATH"
}
