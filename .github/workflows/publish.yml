name: Publish

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      # As root, mmdebstrap makes mounts and device nodes.
      options: --init --privileged
    steps:
      - name: Install git, without which the checkout has no history
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git python3
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Own the checkout, as git demands
        run: chown -R root:root .
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          environment-name: helm
          create-args: kubernetes-helm=4
      - name: Check the tag and write the release notes
        run: |
          mkdir -p build/release
          tools/release.py notes "$GITHUB_REF_NAME" \
            --files-url "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME" \
            >build/release/notes.md
      - run: ./dev image
      - run: micromamba run --name helm deploy/collect-assets build-release build/release/assets
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: build/release
          if-no-files-found: error

  test:
    needs: build
    uses: ./.github/workflows/release-tier.yml

  # Only this job may write, and it runs no code of the repository.
  publish:
    needs: [build, test]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - run: |
          gh release create "$GITHUB_REF_NAME" assets/* --verify-tag \
            --title "Halo ${GITHUB_REF_NAME#v}" --notes-file notes.md
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
