# Makes a release of a tag (CONTRIBUTING.md, Releases). Only the first two jobs run code of the repository and of its packages, and they may only read.
name: release
on:
  push:
    tags: ["v*"]

permissions: {}

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: read
    outputs:
      dist-tag: ${{ steps.release.outputs.dist-tag }}
      # Any job can replace an artifact by its name, but not by its ID.
      files: ${{ steps.files.outputs.artifact-id }}
    steps:
      - &checkout
        uses: actions/checkout@v5
        # The history says whether the whole suite has run on this code.
        with: { persist-credentials: false, fetch-depth: 0 }
      # No cache, because other workflows can write to it.
      - &node
        uses: actions/setup-node@v5
        with: { node-version: 26, package-manager-cache: false }
      - run: npm ci
      - id: release
        run: npm run release -- "$GITHUB_REF_NAME" "$GITHUB_REPOSITORY"
      - id: files
        uses: actions/upload-artifact@v4
        with: { name: release, path: release, if-no-files-found: error }
      - run: npm test

  # A job of its own, because it runs packages that the lockfile has not pinned.
  trial:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
    steps:
      - *checkout
      - *node
      - run: npm ci
      - uses: actions/download-artifact@v5
        with:
          artifact-ids: ${{ needs.build.outputs.files }}
          path: release
      - run: npm run release:try

  npm:
    needs: [build, trial]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    # npm trusts this workflow in this environment, so there is no token to store.
    environment: release
    permissions:
      id-token: write
      attestations: write
    steps:
      - &files
        uses: actions/download-artifact@v5
        with:
          artifact-ids: ${{ needs.build.outputs.files }}
      - uses: actions/setup-node@v5
        with: { node-version: 26, package-manager-cache: false }
      - name: Attest the provenance
        uses: actions/attest@v4
        with: { subject-path: "*.tgz" }
      - name: Attest the SBOM
        uses: actions/attest@v4
        with: { subject-path: "*.tgz", sbom-path: sbom.cdx.json }
      - run: npm publish ./*.tgz --provenance --access public --tag "$DIST_TAG"
        env:
          DIST_TAG: ${{ needs.build.outputs.dist-tag }}

  github:
    needs: [build, npm]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - *files
      - run: gh release create "$GITHUB_REF_NAME" ./*.tgz sbom.cdx.json --verify-tag --notes-file notes.md --prerelease="$IS_CANDIDATE"
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          IS_CANDIDATE: ${{ needs.build.outputs.dist-tag == 'next' }}
