name: Nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  long:
    strategy:
      fail-fast: false
      matrix:
        shard: [1/6, 2/6, 3/6, 4/6, 5/6, 6/6]
    uses: ./.github/workflows/debian.yml
    with:
      command: npm run test:long -- --shard ${{ matrix.shard }}

  # Each night has another seed, and a repeated run has the same.
  mixed:
    uses: ./.github/workflows/debian.yml
    with:
      command: node scripts/setup.js --long-tests && npm run torture -- --mixed --seed ${{ github.run_number }} --minutes 60

  # Advisories appear without a commit, so they do not belong in the gate.
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: npm audit

  # New versions appear without a commit too.
  outdated:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: npm ci --ignore-scripts
      - run: npm run outdated
