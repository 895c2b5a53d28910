# Learners and instructors have copies of this repository, so by default this runs only `npm test`, once, on Linux. To run
# everything, set the repository variable FULL_CI to true. See "Turning on the workflows" in docs/maintaining.md.
name: CI

on:
  push:
    branches: [main]
    # A learner's answers would fail the checks of the stubs. A change to a stub also changes its stubs.json, so it is checked.
    paths-ignore: ["exercises/**"]
  pull_request:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # The README's two commands, on the oldest supported Node and on the current LTS release.
  test:
    if: vars.FULL_CI == 'true' || github.event_name != 'schedule'
    strategy:
      fail-fast: false
      matrix:
        os: ${{ fromJSON(vars.FULL_CI == 'true' && '["ubuntu-latest", "macos-latest", "windows-latest"]' || '["ubuntu-latest"]') }}
        node: ${{ fromJSON(vars.FULL_CI == 'true' && '["26.0", "lts/*"]' || '["lts/*"]') }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: npm ci
      - run: npm run grade 01 -- --against=solutions
        shell: bash
      - run: npm test

  # Adds browsers, real databases and the sandbox. .ci/run installs Debian packages.
  debian:
    if: vars.FULL_CI == 'true' && (github.event_name == 'push' || github.event_name == 'pull_request')
    runs-on: ubuntu-latest
    timeout-minutes: 150
    container:
      # .ci/run knows where this release of Debian keeps Wine and the browsers.
      image: node:26-bookworm
      # bubblewrap creates namespaces, which Docker's default profiles forbid. --init reaps the processes that tests kill.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # Without it, .ci/run skips the step "node-versions".
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: micromamba --version
      - if: github.event_name == 'pull_request'
        run: .ci/run --since=${{ github.event.pull_request.base.sha }}
      # The whole run catches whatever the selection for a pull request has missed.
      - if: github.event_name == 'push'
        run: .ci/run
      # A first push, or a forced one, has no commit to compare with, so it grades all the alternative solutions.
      - if: github.event_name == 'push'
        run: .ci/run ${{ !github.event.created && !github.event.forced && format('--since={0}', github.event.before) || '' }} alternatives

  # At night, or when it is started by hand, this runs all of `.ci/run full` with a new base seed. One job would come
  # close to GitHub's limit of six hours. The setup is that of the job above.
  nightly:
    if: vars.FULL_CI == 'true' && (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch')
    strategy:
      fail-fast: false
      matrix:
        share:
          - --shard=1/5 test
          - --shard=2/5 test
          - --shard=3/5 test
          - --shard=4/5 test
          - --shard=5/5 test
          - mutants
          - learner handouts branches windows node-versions labs api
    runs-on: ubuntu-latest
    timeout-minutes: 300
    container:
      image: node:26-bookworm
      options: --init --privileged
    steps:
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: micromamba --version
      - run: .ci/run full system install
      - run: .ci/run full --seed="$GITHUB_RUN_NUMBER" ${{ matrix.share }}

  # The grader opens untrusted archives, so a known vulnerability in any package fails the night's run.
  audit:
    if: vars.FULL_CI == 'true' && (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch')
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: lts/*
      - name: Audit every lock file
        run: |
          status=0
          for lock in $(git ls-files '*package-lock.json'); do
            echo "$lock"
            npm audit --package-lock-only --prefix "$(dirname "$lock")" || status=1
          done
          exit $status

  # The commands of docs/class-reference.md for macOS and Windows.
  docker:
    if: vars.FULL_CI == 'true'
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      # Ubuntu restricts user namespaces even in an unconfined container.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: docker build -t workbook .
      - run: docker run --rm --security-opt seccomp=unconfined --security-opt apparmor=unconfined workbook class doctor
