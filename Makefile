# make up          install what is missing, build, and start the demo network; ARGS replaces --preset demo
# make mini        build and start the minimal network of examples/mini; ARGS=--fast makes two blocks a second
# make test        the main tests; ARGS=WORD runs those with that word in their name
#                  SUITE=NAME runs another suite instead. docs/contributing/testing.md says what each checks and needs:
#                    in .ci/run  exhaustive alone widths last-release page python lessons launch unpinned model
#                                localnet sdk contracts hosts vendored exercises
#                    others      install image cluster arm neuron ethereum compare-sdk
#                    long ones   scenarios storm storm-operators fuzz soak mutations
#                  SUITE=lockstep RUNTIME=FILE compares taonet with subtensor's compiled runtime, for SEEDS=0..20
# make bench       the main figures of docs/book/speed.md, in about fifteen minutes
#                  WHAT=NAME measures one thing: instant python sdk existing audit contracts page load history
#                  instructions
# make lint        rustfmt, Clippy and rustdoc; WHAT=NAME checks other things: scripts workflows dependencies apple
# make fmt         format the Rust code
# make setup       only install what the build needs; make setup-tests adds what the tests need
# make build       the optimized program, as target/release/taonet; that of make up is target/debug/taonet
# make wheel       the static program as a wheel and as an archive, in target/dist
# make image       the container images; it needs Linux and podman
# make book        the book as a site, in target/book; it fails on a dead link
# make figures     draw the figures of the lessons

TARGET := $(or $(CARGO_TARGET_DIR),target)
CARGO := cargo
ARGS ?=

.PHONY: up mini test bench lint fmt setup debug build wheel image book figures help localnet-files lockstep-runtime

up: debug
	@$(TARGET)/debug/taonet up $(or $(ARGS),--preset demo)

mini: setup
	@$(CARGO) build --locked --package taonet-mini --example mini
	@$(TARGET)/debug/examples/mini --data $(TARGET)/mini up $(ARGS)

test: test-$(or $(SUITE),main)
bench: bench-$(or $(WHAT),main)
lint: lint-$(or $(WHAT),rust)

test-%:
	@sh scripts/test/suite.sh $* $(ARGS)

bench-%:
	@sh scripts/test/bench.sh $* $(ARGS)

# What each suite and each benchmark needs.
test-main test-exhaustive test-alone test-widths test-last-release: setup-tests
test-install test-exercises test-ethereum test-storm-operators test-fuzz test-soak bench-contracts bench-instructions: setup
test-page test-sdk test-contracts test-hosts test-cluster test-neuron test-vendored test-compare-sdk test-scenarios bench-page: debug
test-lockstep: lockstep-runtime debug
test-last-release test-python test-lessons test-launch test-unpinned test-model: wheel
bench-main bench-instant bench-python bench-sdk bench-existing bench-audit bench-history: wheel
test-storm bench-load: build
test-localnet: localnet-files
test-image: image

# This is checked before anything compiles.
lockstep-runtime:
	@test -f "$$RUNTIME" || { echo "error: RUNTIME=$$RUNTIME is no file; it must name subtensor's compiled runtime" >&2; \
	  echo "try:   docs/contributing/testing.md says how to read it from a node" >&2; exit 2; }

lint-rust: setup
	@$(CARGO) fmt --all --check
	@$(CARGO) clippy --locked --workspace --all-targets -- -D warnings
	@$(CARGO) clippy --locked --workspace --test ethereum -- -D warnings
	@RUSTDOCFLAGS='-D warnings' $(CARGO) doc --locked --workspace --lib --no-deps --document-private-items

lint-scripts:
	@sh scripts/lint/lint.sh

lint-workflows:
	@actionlint .github/workflows/*.yml testnet/templates/*/ci.yml

lint-dependencies:
	@cargo-deny --locked check --deny warnings bans licenses

lint-apple:
	@sh scripts/lint/apple.sh

fmt:
	@$(CARGO) fmt --all

setup:
	@sh scripts/build/setup.sh

setup-tests:
	@sh scripts/build/setup.sh test

debug: setup
	@echo "build: compiling taonet (about 12 minutes the first time on two cores)" >&2
	@$(CARGO) build --locked --package taonet-testnet

build: setup
	@echo "build: compiling taonet with all optimizations (about 12 minutes the first time on two cores)" >&2
	@$(CARGO) build --release --locked --package taonet-testnet

# On macOS, setup would install Homebrew's RocksDB, which a wheel must not need.
ifeq ($(shell uname -s),Darwin)
wheel: export ROCKSDB_FROM_SOURCE = 1
endif
wheel:
	@sh scripts/build/setup.sh wheel
	@sh scripts/build/wheel.sh

# An image has the program and the tools of this computer, so this must be Linux. It is checked before anything compiles.
ifneq ($(filter image test-image localnet-files test-localnet,$(MAKECMDGOALS) test-$(SUITE)),)
ifneq ($(shell uname),Linux)
$(error the images can only be built on Linux; run this in a Linux container or virtual machine)
endif
endif

image: localnet-files
	@podman build -f scripts/build/Containerfile -t taonet:$$($(TARGET)/dist/image/bin/taonet --version | cut -d' ' -f2) $(TARGET)/dist/image
	@podman build --format docker -f scripts/build/localnet.Containerfile -t taonet-localnet $(TARGET)/dist/image

localnet-files: wheel
	@sh scripts/build/localnet/pack.sh $(TARGET)/dist/image/localnet.tar

book:
	@python3 -B scripts/docs/book.py

figures: debug
	@PATH="$(abspath $(TARGET))/debug:$$PATH" python3 -B scripts/docs/figures.py

help:
	@sed -n '/^$$/q; s/^# //p' Makefile
