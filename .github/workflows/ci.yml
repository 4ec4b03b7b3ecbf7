# Runs both parts of .ci/run on every pull request, and on every push to main. The other jobs use stable Rust. They test
# the README's two commands, the ways to install, and the wheel on macOS.
name: ci
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  ci:
    strategy:
      fail-fast: false
      matrix:
        part: [main, long]
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    env:
      # The runner has this browser; Ubuntu's package of Chromium only installs a snap.
      CHROMIUM: google-chrome
    steps:
      - uses: actions/checkout@v7
      - name: Fetch the last release, for the suite last-release
        run: git fetch --depth 1 origin "$(cat testnet/tests/last-release/commit.txt)"
      - uses: actions/setup-python@v7
        id: python
        with:
          python-version: "3.11"
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - name: Install micromamba, with which .ci/run installs the linters
        uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # A newer Rust has new lints.
      - name: Install the Rust version that Cargo.toml names
        run: |
          version=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
          rustup toolchain install "$version" --profile minimal --component clippy,rustfmt --target aarch64-apple-darwin
          rustup default "$version"
      # The cache has Python environments, which work only with the interpreter that made them.
      - uses: actions/cache@v6
        with:
          path: |
            ~/.cargo/registry
            ~/.cache/taonet
          key: ci-${{ matrix.part }}-${{ steps.python.outputs.python-version }}-${{ hashFiles('Cargo.lock', 'scripts/**/*.sh') }}
          restore-keys: ci-${{ matrix.part }}-${{ steps.python.outputs.python-version }}-
      - name: Allow the network namespaces of the tests on several hosts
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/run ${{ matrix.part }}

  stable:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - run: rustup update stable && rustup default stable
      - run: make up ARGS='--preset demo --until-epoch 1'
      - run: make test

  install:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - run: rustup update stable && rustup default stable
      - run: make test SUITE=install

  macos:
    runs-on: macos-15
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: "3.12"
      - run: rustup update stable && rustup default stable
      - run: make up ARGS='--until-epoch 1'
      # The release runs these tests too, so a test that needs Linux must show here first.
      - run: make test SUITE=python WHEEL_PROFILE=dev
