#!/bin/sh
# Cargo's RUSTC_WRAPPER while the tests compile. Cargo gives a test program the optimization of its crate, which takes
# longer than it saves: see docs/decisions/0002-one-profile.md. If nothing here matches, the tests only compile longer.
case " $* " in
*" --test "*) set -- "$@" -C opt-level=0 ;;
esac
exec "$@"
