#!/bin/sh
# Makes sure that the build has what it needs: Rust, a C compiler, and RocksDB 7.8 or newer.
#
# Each is tried the way the build uses it. What is missing is installed with apt-get or Homebrew. Where that is not
# possible, or that RocksDB does not work, RocksDB is compiled once for this user (about 16 minutes on two cores), and
# every build finds it. For a program that runs on machines without RocksDB: ROCKSDB_FROM_SOURCE=1 make build
#
# With `test`, it also provides what the tests run: Python 3.9 or newer, Git, ps, and xz for the stored releases.
# With `wheel`, it also provides the static libraries of C and C++.
set -eu
cd "$(dirname "$0")/../.."
. scripts/common.sh

has_compiler() { echo 'int main(void) { return 0; }' | cc -x c - -o "$scratch/program" 2>/dev/null; }
# Asks the build script, so that this script and every build agree. Its reasons are left in $scratch/why.
has_rocksdb() { OUT_DIR=$scratch CARGO_PKG_VERSION=$version "$scratch/find-rocksdb" >/dev/null 2>"$scratch/why"; }
has_test_tools() {
    python3 -c 'import sys; sys.exit(sys.version_info < (3, 9))' 2>/dev/null && command -v ps >/dev/null &&
        git --version >/dev/null 2>&1 && tar -tf testnet/tests/releases/0.1.0/stored.tar.xz >/dev/null 2>&1
}
has_static_libraries() { [ -f "$(cc -print-file-name=libc.a)" ] && [ -f "$(cc -print-file-name=libstdc++.a)" ]; }

# Exits with the cause $1, and names the packages $2 for Debian, $3 for Fedora and $4 for Arch.
die_without() {
    [ "$(uname)" != Darwin ] || die "$1" "run \`xcode-select --install\`, and then this again"
    die "$1" "install these packages, and run this again
  Debian, Ubuntu: sudo apt-get install $2
  Fedora:         sudo dnf install $3
  Arch:           sudo pacman -S $4"
}

install_packages() {
    command -v apt-get >/dev/null 2>&1 || { say "there is no apt-get here to install: $*"; return 0; }
    root=""
    if [ "$(id -u)" != 0 ]; then
        command -v sudo >/dev/null 2>&1 || { say "installing needs root, and there is no sudo: $*"; return 0; }
        root="sudo"
    fi
    say "installing with apt-get: $*"
    $root true || return 0
    # An installation that was interrupted has to be finished first. That fails while automatic updates hold dpkg's
    # lock, for which only apt-get can wait.
    $root dpkg --configure -a >&2 || say "if another installation is running, apt-get waits up to five minutes"
    # `apt-get update` cannot wait for its own lock, so the first attempt may have outdated lists.
    for _ in 1 2; do
        $root apt-get update -qq >&2 || true
        $root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
            -o DPkg::Lock::Timeout=300 "$@" >&2 && return 0
    done
    say "apt-get failed to install: $*"
}

install_rocksdb() {
    if [ "$(uname)" = Darwin ] && command -v brew >/dev/null 2>&1; then
        say "installing with Homebrew: rocksdb"
        brew install rocksdb >&2 || true
    else
        install_packages librocksdb-dev
    fi
}

# Compiles the RocksDB sources in the public package librocksdb-sys. After an interruption, the next run continues.
compile_rocksdb() {
    sed '1d; /^Install it/,$d; s/^ */setup: RocksDB, /' "$scratch/why" >&2
    if [ -z "${ROCKSDB_FROM_SOURCE:-}" ]; then
        say "on these systems, it is much quicker to press Ctrl-C, install RocksDB, and run this again:"
        sed '1,/^Install it/d; /make setup/d' "$scratch/why" >&2
    fi
    c++ --version >/dev/null 2>&1 || install_packages g++
    c++ --version >/dev/null 2>&1 || die_without "RocksDB has to be compiled, and a C++ compiler is missing" g++ gcc-c++ gcc
    say "compiling RocksDB $version into $cache (about 16 minutes on two cores, once for this user)"
    mkdir -p "$cache/package/src" "$cache/objects"
    printf '[package]\nname = "sources"\nversion = "0.0.0"\n[dependencies]\nlibrocksdb-sys = "=%s"\n[workspace]\n' \
        "$version" > "$cache/package/Cargo.toml"
    : > "$cache/package/src/lib.rs"
    (cd "$cache/package" && cargo vendor --quiet --respect-source-config vendor >/dev/null) ||
        die "the sources of RocksDB could not be downloaded" "check the network and run this again"
    flags="-std=c++20 -O2 -fPIC -DNDEBUG -DSNAPPY -DHAVE_UINT128_EXTENSION -DROCKSDB_PLATFORM_POSIX -DROCKSDB_LIB_IO_POSIX"
    case "$(uname)" in Darwin) flags="$flags -DOS_MACOSX" ;; *) flags="$flags -DOS_LINUX" ;; esac
    export cache flags
    cores=$(sh scripts/build/cores.sh)
    # shellcheck disable=SC2016 # the inner shell reads its own arguments
    (
        cd "$cache/package/vendor/librocksdb-sys"
        { sed 's|^|rocksdb/|' rocksdb_lib_sources.txt | grep -v util/build_version.cc
          printf '%s\n' build_version.cc snappy/snappy.cc snappy/snappy-sinksource.cc snappy/snappy-c.cc; } |
        awk 'NF { print ++n, $1 }' |
        xargs -n 2 -P "$cores" sh -c '
            object="$cache/objects/$(printf %s "$2" | tr / _).o"
            [ $(($1 % 20)) != 0 ] || printf "setup: compiling RocksDB: file %s of about 345\n" "$1" >&2
            [ -f "$object" ] && exit 0
            c++ $flags -include cstdint -I. -Isnappy -Irocksdb/include -Irocksdb -w -c "$2" -o "$object.new" &&
                mv "$object.new" "$object" || exit 255' compile
    ) || die "RocksDB did not compile" "read the compiler's last lines above. It must support C++20 (gcc 11 or newer).
If it was killed, it ran out of memory: set CARGO_BUILD_JOBS=1, and run this again"
    rm -f "$cache/new.a"
    ar crs "$cache/new.a" "$cache"/objects/*.o && mv "$cache/new.a" "$cache/librocksdb.a"
    rm -rf "$cache/package" "$cache/objects"
}

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
trap 'exit 130' INT TERM

grep -q disallowed chain/clippy.toml || die "this copy of taonet has lost its symbolic links" \
    "clone it again with \`git clone -c core.symlinks=true\`, in Linux's own file system if you use WSL"
command -v cargo >/dev/null 2>&1 || die "cargo is missing" "install Rust from https://rustup.rs"
needed=$(awk -F'"' '/^rust-version/ { print $2 }' Cargo.toml)
found=$(rustc --version | awk '{ print $2 }')
[ -n "$found" ] || die "rustc does not run" "install Rust from https://rustup.rs, or run: rustup default stable"
echo "$needed.$found" | awk -F. '{ exit !($3 > $1 || $3 == $1 && $4 >= $2) }' ||
    die "taonet needs Rust $needed or newer, and this is Rust $found" \
        "run \`rustup update stable\`, or install Rust from https://rustup.rs"
has_compiler || install_packages gcc libc6-dev
has_compiler || die_without "a C compiler is missing" "gcc libc6-dev" gcc gcc
if [ "${1:-}" = test ]; then
    has_test_tools || install_packages python3 git procps xz-utils
    has_test_tools || die_without "the tests need Python 3.9 or newer as python3, Git, ps, tar and xz" \
        "python3 git procps xz-utils" "python3 git procps-ng xz" "python git procps-ng xz"
fi
if [ "${1:-}" = wheel ] && [ "$(uname)" = Linux ]; then
    has_static_libraries || install_packages g++
    has_static_libraries || die_without "a wheel needs the static libraries of C and C++" \
        g++ "gcc-c++ glibc-static libstdc++-static" gcc
fi

version=$(awk -F'"' '/^version/ { print $2; exit }' node/librocksdb-sys/Cargo.toml)
cache="$caches/rocksdb-$version"
rustc --edition 2024 node/librocksdb-sys/build.rs -o "$scratch/find-rocksdb"
if ! has_rocksdb; then
    [ -z "${ROCKSDB_LIB_DIR:-}${ROCKSDB_STATIC:-}" ] ||
        die "$(sed '/^Install it/,$d' "$scratch/why")" "correct or unset ROCKSDB_LIB_DIR and ROCKSDB_STATIC"
    [ -n "${ROCKSDB_FROM_SOURCE:-}" ] || install_rocksdb
    has_rocksdb || [ -f "$cache/librocksdb.a" ] || compile_rocksdb
    has_rocksdb || die "$(sed '/^Install it/,$d' "$scratch/why")" "remove $cache, and run this again"
fi

cargo fetch --locked --quiet || die "packages could not be downloaded" "check the network and run this again"
