#!/bin/sh
# Checks on Linux that the workspace, its tests and its benchmarks compile for macOS on Apple silicon, without warnings.
# Nothing is linked or run, and the C code of dependencies is not compiled. The arguments go to cargo.
set -eu
cd "$(dirname "$0")/../.."
. scripts/common.sh

target=aarch64-apple-darwin
cache="$caches/apple"
mkdir -p "$cache"

rust_for $target

# Stands in for Apple's C compiler and archiver, which only build scripts call: it writes an empty result.
cat > "$cache/no-compiler" <<'STUB'
#!/bin/sh
previous=""
for argument; do
    case "$previous $argument" in "-o "* | *.a) : > "$argument" ;; esac
    previous=$argument
done
STUB
chmod +x "$cache/no-compiler"
export CC_aarch64_apple_darwin="$cache/no-compiler" AR_aarch64_apple_darwin="$cache/no-compiler"
export SDKROOT="$cache" MACOSX_DEPLOYMENT_TARGET=11.0
export CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-target}/apple" CARGO_PROFILE_DEV_DEBUG=false CARGO_INCREMENTAL=0

log=$(mktemp)
trap 'rm -f "$log"' EXIT
trap 'exit 130' INT TERM
say "checking the workspace for $target (some minutes the first time)"
cargo check --quiet --locked --workspace --all-targets --keep-going --target $target "$@" 2>"$log" ||
    { cat "$log" >&2; die "the workspace does not compile for macOS" "fix the errors above"; }
! grep -q '^ *--> ' "$log" || { cat "$log" >&2; die "the compiler warns on macOS" "mend the warnings above"; }
say "the workspace compiles for $target"
