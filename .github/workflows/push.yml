name: Push
on:
  push:
    branches: ['**']
  pull_request:
permissions:
  contents: read
concurrency:
  group: push-${{ github.ref }}
  cancel-in-progress: true
jobs:
  gate:
    uses: ./.github/workflows/debian.yml
    with: { command: .ci/run }

  # No node can run here, so test/installation/mac.test.ts tries the commands that need a cluster.
  macos:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: npm ci
      - run: npm run package -- --all
      - run: npm install --global ./release/hivemind-[0-9]*.tgz
      - name: Use the installed command
        working-directory: ${{ runner.temp }}
        run: |
          hivemind version
          hivemind-lite --version
          echo 'services: { web: { image: nginx, stop_signal: SIGPWR } }' > compose.yaml
          hivemind app check -p shop
          hivemind role scaffold pages --dir pages
          hivemind role test ./pages
          hivemind init 2> refusal || test $? = 78
          grep 'needs Linux' refusal
