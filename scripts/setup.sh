#!/bin/sh
# Makes sure that the build has what it needs: Rust, a C compiler, and RocksDB 7.8 or newer.
#
# Each is tried the way the build uses it, by compiling and linking a small program. What is missing is installed with
# apt-get. Where that is not possible, or the distribution's RocksDB is too old, RocksDB is compiled once for this user
# (about 16 minutes on two cores). For a program that runs on machines without RocksDB: ROCKSDB_FROM_SOURCE=1 make build
#
# With `test`, it also provides what the tests run: Python 3.9 or newer, and xz for the data that releases stored.
set -eu
cd "$(dirname "$0")/.."

say() { printf 'setup: %s\n' "$*" >&2; }
die() { say "$1"; say "what to do: $2"; exit 1; }

# Whether the C program $1 links, with the options $2.
links() {
    # shellcheck disable=SC2086 # a list of options
    printf '%s\n' "$1" | cc -x c - $2 -o "$scratch/program" 2>/dev/null
}
has_compiler() { links 'int main(void) { return 0; }' ''; }
# The function named here came with RocksDB 7.8.
has_rocksdb() {
    links 'char rocksdb_options_set_prepopulate_blob_cache(void);
        int main(void) { return rocksdb_options_set_prepopulate_blob_cache(); }' \
        "${ROCKSDB_LIB_DIR:+-L$ROCKSDB_LIB_DIR} -lrocksdb"
}
has_test_tools() {
    python3 -c 'import sys; sys.exit(sys.version_info < (3, 9))' 2>/dev/null &&
        tar -tf testnet/tests/releases/0.1.0/stored.tar.xz >/dev/null 2>&1
}

install_packages() {
    command -v apt-get >/dev/null 2>&1 || { say "there is no apt-get here to install: $*"; return 0; }
    root=""
    if [ "$(id -u)" != 0 ]; then
        command -v sudo >/dev/null 2>&1 || { say "installing needs root, and there is no sudo: $*"; return 0; }
        root="sudo"
    fi
    say "installing with apt-get: $*"
    # An installation that was interrupted has to be finished first.
    $root dpkg --configure -a >&2 || return 0
    $root apt-get update -qq >&2 || true
    $root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" >&2 || true
}

# Compiles the RocksDB sources in the public package librocksdb-sys. After an interruption, the next run continues.
compile_rocksdb() {
    command -v c++ >/dev/null 2>&1 || die "RocksDB 7.8 or newer is missing, and so is a C++ compiler to compile it" \
        "install RocksDB (Debian: librocksdb-dev, Fedora: rocksdb-devel, Homebrew: rocksdb) and run this again"
    say "compiling RocksDB $version into $cache (about 16 minutes on two cores, once for this user)"
    mkdir -p "$cache/package/src" "$cache/objects"
    printf '[package]\nname = "sources"\nversion = "0.0.0"\n[dependencies]\nlibrocksdb-sys = "=%s"\n[workspace]\n' \
        "$version" > "$cache/package/Cargo.toml"
    : > "$cache/package/src/lib.rs"
    (cd "$cache/package" && cargo vendor --quiet vendor >/dev/null) ||
        die "the sources of RocksDB could not be downloaded" "check the network and run this again"
    flags="-std=c++20 -O2 -fPIC -DNDEBUG -DSNAPPY -DHAVE_UINT128_EXTENSION -DROCKSDB_PLATFORM_POSIX -DROCKSDB_LIB_IO_POSIX"
    case "$(uname)" in Darwin) flags="$flags -DOS_MACOSX" ;; *) flags="$flags -DOS_LINUX" ;; esac
    export cache flags
    (
        cd "$cache/package/vendor/librocksdb-sys"
        { sed 's|^|rocksdb/|' rocksdb_lib_sources.txt | grep -v util/build_version.cc
          printf '%s\n' build_version.cc snappy/snappy.cc snappy/snappy-sinksource.cc snappy/snappy-c.cc; } |
        awk 'NF { print ++n, $1 }' |
        # shellcheck disable=SC2016 # the inner shell reads its own arguments
        xargs -n 2 -P "$(getconf _NPROCESSORS_ONLN)" sh -c '
            object="$cache/objects/$(printf %s "$2" | tr / _).o"
            [ $(($1 % 20)) != 0 ] || printf "setup: compiling RocksDB: file %s of about 345\n" "$1" >&2
            [ -f "$object" ] && exit 0
            c++ $flags -include cstdint -I. -Isnappy -Irocksdb/include -Irocksdb -w -c "$2" -o "$object.new" &&
                mv "$object.new" "$object" || exit 255' compile
    ) || die "RocksDB did not compile" "read the compiler's last lines above; it needs a C++20 compiler (gcc 11 or newer)"
    rm -f "$cache/new.a"
    ar crs "$cache/new.a" "$cache"/objects/*.o && mv "$cache/new.a" "$cache/librocksdb.a"
    rm -rf "$cache/package" "$cache/objects"
}

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
trap 'exit 130' INT TERM

command -v cargo >/dev/null 2>&1 || die "cargo is missing" "install Rust from https://rustup.rs"
has_compiler || install_packages gcc libc6-dev librocksdb-dev
has_compiler || die "a C compiler is missing" "install gcc and libc6-dev (or ask an administrator), then run this again"
if [ "${1:-}" = test ]; then
    has_test_tools || install_packages python3 xz-utils
    has_test_tools || die "the tests need Python 3.9 or newer as python3, and xz" "install them, then run this again"
fi

version=$(awk -F'"' '/^version/ { print $2; exit }' node/librocksdb-sys/Cargo.toml)
cache="${XDG_CACHE_HOME:-$HOME/.cache}/taonet/rocksdb-$version"
config=.cargo/config.toml
if [ -z "${ROCKSDB_FROM_SOURCE:-}" ]; then
    has_rocksdb || [ -f "$cache/librocksdb.a" ] || install_packages librocksdb-dev
fi
if [ -z "${ROCKSDB_FROM_SOURCE:-}" ] && has_rocksdb; then
    # An earlier run may have chosen a compiled one.
    ! grep -qs 'scripts/setup.sh' "$config" || rm "$config"
else
    [ -f "$cache/librocksdb.a" ] || compile_rocksdb
    mkdir -p .cargo
    printf '# Written by scripts/setup.sh; not committed.\n[env]\nROCKSDB_LIB_DIR = "%s"\nROCKSDB_STATIC = "1"\n' \
        "$cache" > "$config"
fi

cargo fetch --locked --quiet || die "packages could not be downloaded" "check the network and run this again"
