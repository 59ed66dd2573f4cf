# The gate for each change, and the full tier once a day. CONTRIBUTING.md describes both.
name: tests

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      full:
        description: Run the full tier instead of the gate
        type: boolean

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  tests:
    strategy:
      fail-fast: false
      matrix:
        debian: [12, 13]
    runs-on: ubuntu-latest
    timeout-minutes: 300
    container:
      image: debian:${{ matrix.debian }}
      # Tests kill jobs, whose children must be reaped. They also trace system calls.
      options: --init --cap-add SYS_PTRACE
    env:
      IS_FULL: ${{ github.event_name == 'schedule' || inputs.full == true }}
    steps:
      - name: Install git and make
        run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          # Tests read the history. The merge commit of a pull request would break the rule for subjects.
          fetch-depth: 0
          ref: ${{ github.event.pull_request.head.sha }}
          persist-credentials: false
      - name: Trust the checkout, which another user owns
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: The gate
        if: env.IS_FULL != 'true'
        run: .ci/run
      - name: The full tier
        if: env.IS_FULL == 'true'
        run: make test-all
