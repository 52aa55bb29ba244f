name: Release
on:
  push:
    tags: ['v[0-9]*']
permissions:
  contents: read
jobs:
  gate:
    uses: ./.github/workflows/debian.yml
    with: { command: .ci/run }

  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - name: Compare the tag with the version
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version package.json)"
      # A script would install a Node that the lock file does not pin, and the build would run with it.
      - run: npm ci --ignore-scripts
      - run: npm run package -- --all
      - uses: actions/upload-artifact@v6
        with: { name: packages, path: release, if-no-files-found: error }

  # The only job that may write. It runs no code of the repository or of its dependencies.
  draft:
    needs: [gate, packages]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with: { name: packages }
      - run: sha256sum --check SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes 'See CHANGELOG.md.' ./*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
