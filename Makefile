# taonet: the two main commands.
#
#   make up     install what is missing, build, and start a network with subnets, miners and validators
#   make test   the whole test suite, from a fresh clone
#
# make test-page installs a browser, and tests the live page in it.
# make test-sdk runs miners, validators and tools that use the official SDK; it needs Python and the internet.
# All of them use the profile `release`, which compiles quickly. The wheel, benchmarks and storms use `optimized`.

TARGET := $(or $(CARGO_TARGET_DIR),target)
CARGO := cargo
ARGS ?=
BENCH := bench -q --locked --profile optimized

.PHONY: up test test-page test-sdk test-contracts storm scenarios mutations setup build fmt lint bench instructions load fuzz soak help
.PHONY: wheel test-python test-launch image test-image test-hosts test-cluster test-neuron lint-workflows lint-scripts

up: build
	@$(TARGET)/release/taonet up $(ARGS)

test:
	@sh scripts/setup.sh test
	@sh scripts/test.sh

test-page: build
	@sh scripts/test-page.sh install
	@sh scripts/test-page.sh $(ARGS)

# Measures the page's frames per second, what an open page costs the network, and the explorer on a long chain.
.PHONY: bench-page
bench-page: build
	@sh scripts/test-page.sh install
	@PAGE_SCRIPT="testnet/benches/page.js testnet/benches/explorer.js" sh scripts/test-page.sh

test-sdk: build
	@sh scripts/test-sdk.sh $(ARGS)

# Lists each item of the newest SDK's interface as served or left out; ARGS=--json, or ARGS=--page for the book.
.PHONY: compare-sdk
compare-sdk: build
	@sh scripts/test-sdk.sh compare $(ARGS)

# Runs the example contracts with Ethereum's tools; it needs Node.js, Python and the internet.
.PHONY: test-contracts
test-contracts: build
	@sh scripts/test-contracts.sh $(ARGS)

# Runs Ethereum's state tests: FIXTURES is the folder BlockchainTests/GeneralStateTests of a clone of ethereum/tests.
.PHONY: test-ethereum
test-ethereum: setup
	@$(CARGO) test --release --locked --workspace --test ethereum -- $(abspath $(FIXTURES))

# The static program as a wheel and as an archive, in target/dist. This and its test need Python and PyPI.
wheel: setup
	@sh scripts/wheel.sh

test-python: wheel
	@sh scripts/test-python.sh $(ARGS)

# The subnet of `taonet init --python --sdk`, from its tests to its launch with btcli. It needs Python 3.10.
test-launch: wheel
	@sh scripts/test-launch.sh $(ARGS)

# The subnet of examples/paraphrases with its real model, as its page says. It needs Python 3.10 and Hugging Face.
.PHONY: test-model
test-model: wheel
	@sh scripts/test-model.sh

# Installs the last commit with pip, with cargo and as a wheel, from another folder. It compiles taonet's crates again.
.PHONY: test-install check-apple
test-install: setup
	@sh scripts/test-install.sh

# Checks on Linux that everything compiles for macOS. It needs that target from rustup, or micromamba.
check-apple:
	@sh scripts/check-apple.sh

# The vectors and the pinned runs on Arm Linux, under qemu-user. It needs a cross compiler, which the script names.
.PHONY: test-arm
test-arm:
	@sh scripts/test-arm.sh $(ARGS)

# An image has the program and the tools of this computer, so this must be Linux. It is checked before anything compiles.
ifneq ($(filter image test-image localnet-files test-localnet,$(MAKECMDGOALS)),)
ifneq ($(shell uname),Linux)
$(error the images can only be built on Linux; run this in a Linux container or virtual machine)
endif
endif

# The container images: the program, and a stand-in for subtensor-localnet. This and its test need podman.
image: localnet-files
	@podman build -f scripts/Containerfile -t taonet:$$($(TARGET)/dist/image/bin/taonet --version | cut -d' ' -f2) $(TARGET)/dist/image
	@podman build --format docker -f scripts/localnet.Containerfile -t taonet-localnet $(TARGET)/dist/image

test-image: image
	@sh scripts/test-image.sh

.PHONY: localnet-files test-localnet
localnet-files: wheel
	@sh scripts/localnet/pack.sh $(TARGET)/dist/image/localnet.tar

# The stand-in's own files and entry point, without a container engine. It needs `ip`, and root or sudo.
test-localnet: localnet-files
	@$$([ "$$(id -u)" = 0 ] || echo sudo) timeout 600 python3 -B scripts/localnet/test_image.py $(TARGET)/dist/image

# Several hosts as network namespaces.
test-hosts: build
	@sh scripts/test-hosts.sh

# The manifests on a Kubernetes cluster that has the image; ARGS begins with its context. It needs kubectl and jq.
test-cluster: build
	@sh scripts/test-cluster.sh $(ARGS)

# Builds the program of a new Rust subnet as its README says, which takes minutes, and runs it on a real node.
test-neuron: build
	@set -e; work=$$(mktemp -d); trap 'rm -rf "$$work"' EXIT; taonet=$(abspath $(TARGET))/release/taonet; \
	cd "$$($$taonet --quiet init "$$work/coins")"; unset CARGO_TARGET_DIR; \
	$(CARGO) build --locked --manifest-path neuron/Cargo.toml; \
	TAONET_HOME=$$work $$taonet up --setup subnet.toml --until-epoch 2

# This repository's workflows, and those that `taonet init` writes. It needs actionlint, which uses shellcheck.
lint-workflows:
	@actionlint .github/workflows/*.yml testnet/skeleton/ci.yml testnet/python/skeleton/ci.yml

# The book as a site in target/book; it fails on a dead link. It needs Python, and installs mdBook once.
.PHONY: book
book:
	@python3 -B scripts/book.py

# Draws the figures of the lessons. `make test-lessons` checks them, and follows the lessons with the installed wheel.
.PHONY: figures test-lessons
figures: build
	@PATH="$(abspath $(TARGET))/release:$$PATH" python3 -B scripts/figures.py

test-lessons: wheel
	@sh scripts/test-python.sh lessons

# ruff, mypy and ESLint. It needs Python and Node.js.
lint-scripts:
	@sh scripts/lint.sh

setup:
	@sh scripts/setup.sh

build: setup
	@echo "build: compiling taonet (6 to 8 minutes the first time on two cores, seconds afterwards)" >&2
	@$(CARGO) build --release --locked --workspace

# The program with the wheel's optimizations, as target/optimized/taonet.
.PHONY: optimized
optimized: setup
	@echo "build: compiling taonet with all optimizations (about 12 minutes the first time on two cores)" >&2
	@$(CARGO) build --profile optimized --locked --workspace

fmt:
	@$(CARGO) fmt --all

lint: setup
	@$(CARGO) fmt --all --check
	@$(CARGO) clippy --release --locked --workspace --all-targets -- -D warnings
	@$(CARGO) clippy --release --locked --workspace --test ethereum -- -D warnings
	@RUSTDOCFLAGS='-D warnings' $(CARGO) doc --release --locked --workspace --lib --no-deps --document-private-items

# Simulates a thousand networks of four to ten nodes for an hour of virtual time each, with crashes, partitions and
# Byzantine nodes; then a hundred more, whose authorities are elected by stake.
storm: optimized
	@$(TARGET)/optimized/taonet sim storm --nodes 4..10 --seeds 0..1000 --hours 1 $(ARGS)
	@$(TARGET)/optimized/taonet sim storm --nodes 4..10 --seeds 0..100 --hours 1 --consensus stake $(ARGS)
	@$(MAKE) --no-print-directory storm-operators

# Applies random commands and accidents to real nodes, and checks that they heal or say why not.
SEEDS ?= 0..200

.PHONY: storm-operators
storm-operators: setup
	@TAONET_OPERATOR_SEEDS=$(SEEDS) $(CARGO) test --release --locked --workspace --test it storm_of_operators -- --nocapture

# Every bundled scenario on one chain, on a simulated cluster and on real nodes, and each with the change that must make
# it fail. The real nodes take six minutes: they make their blocks in real time.
scenarios: build
	@$(TARGET)/release/taonet scenario run $(ARGS)
	@$(TARGET)/release/taonet scenario run --on cluster $(ARGS)
	@$(TARGET)/release/taonet scenario run --broken $(ARGS)
	@$(TARGET)/release/taonet scenario run --on processes $(ARGS)

# Breaks one line of the consensus code at a time and expects a test to fail.
mutations:
	@sh scripts/mutations.sh $(ARGS)

# Prints the table behind docs/book/speed.md. After the build, it takes about fifteen minutes.
EPOCH_BENCH := $(BENCH) -p taonet-subnets --features oracle --bench epoch

bench: bench-instant
	@$(CARGO) $(EPOCH_BENCH)
	@$(CARGO) $(BENCH) --workspace --bench scale --bench network --bench nodes
	@sh scripts/test-python.sh bench
	@sh scripts/test-python.sh bench-audit

# Only what a test waits for: start, transactions, a revert and mining; beside Foundry's anvil, if it is on the PATH.
.PHONY: bench-instant
bench-instant: wheel
	@printf '| what | in comparison | here |\n|---|---|---|\n'
	@sh scripts/bench-instant.sh $(TARGET)/dist/image/bin/taonet

# Only the rows of Python: the Sim, SDK code, and 64 and 250 miners. ARGS chooses among pipe, sim, sdk and numbers.
.PHONY: bench-python
bench-python: wheel
	@sh scripts/test-python.sh bench $(ARGS)

# Only the times of the audit. ARGS="misses 0 20" or ARGS="alarms 0 60" counts its errors with these seeds instead.
.PHONY: bench-audit
bench-audit: wheel
	@sh scripts/test-python.sh bench-audit $(ARGS)

# Times the blocks of the default network under the worst contracts; ARGS chooses some by name.
.PHONY: bench-contracts
bench-contracts: setup
	@$(CARGO) $(BENCH) --workspace --bench network -- contracts $(ARGS)

# Counts the instructions of epochs and blocks, which change with the code and not with the computer. Needs valgrind.
instructions: export TAONET_CALLGRIND := $(abspath $(TARGET))/callgrind
instructions: CARGO += --config 'target."cfg(all())".runner = \
	"valgrind -q --tool=callgrind --dump-before=getppid --callgrind-out-file=%q{TAONET_CALLGRIND}"'
instructions: setup
	@$(CARGO) $(EPOCH_BENCH)
	@$(CARGO) $(BENCH) --workspace --bench scale -- 8

# Starts a separate network of four nodes. Measures its throughput, what limits it, and whether a flood delays blocks.
LOAD_HOME := $(TARGET)/load-home
FLOOD ?= 100000

load: optimized
	@set -e; export TAONET_HOME=$(LOAD_HOME); taonet=$(TARGET)/optimized/taonet; \
	$$taonet up -d --subnets tour >/dev/null; trap '$$taonet down >/dev/null' EXIT; \
	$$taonet load $(ARGS); $$taonet load --flood $(FLOOD)

# Runs the fuzz tests with new seeds, from SEED on, and TIMES times as many cases as `make test`.
TIMES ?= 100
SEED ?= $(shell date +%s)000

fuzz: setup
	@echo "fuzz: seeds from $(SEED) on; a seed that fails is printed with the command that runs it again" >&2
	@TAONET_FUZZ_TIMES=$(TIMES) TAONET_FUZZ_SEED=$(SEED) $(CARGO) test --release --locked --workspace --test fuzz
	@TAONET_FUZZ_TIMES=$(TIMES) TAONET_FUZZ_SEED=$(SEED) $(CARGO) test --release --locked --workspace --lib fuzz
	@TAONET_FUZZ_TIMES=$(TIMES) TAONET_FUZZ_SEED=$(SEED) $(CARGO) test --release --locked --workspace --test it fuzz_

# Runs three real nodes as fast as they can for BLOCKS blocks, and measures how their memory and disk use grow.
BLOCKS ?= 100000

soak: setup
	@TAONET_SOAK_BLOCKS=$(BLOCKS) $(CARGO) test --release --locked -p taonet-testnet --test it memory_and_disk -- --nocapture

help:
	@sed -n 's/^# \{0,1\}//p' Makefile | head -7
