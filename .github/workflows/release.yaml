# Makes a release of a tag (CONTRIBUTING.md, Releases). Only the first job runs code of the repository and of its packages, and it may only read.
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
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      # No cache, because other workflows can write to it.
      - uses: actions/setup-node@v5
        with: { node-version: 20, package-manager-cache: false }
      - run: npm ci
      - id: release
        run: npm run release -- "$GITHUB_REF_NAME" "$GITHUB_REPOSITORY"
      - uses: actions/upload-artifact@v4
        with: { name: release, path: release, if-no-files-found: error }
      - run: npm test

  npm:
    needs: build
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
        with: { name: release }
      # Trusted publishing needs npm 11.5.1 or newer, which comes with Node.js 24.
      - uses: actions/setup-node@v5
        with: { node-version: 24, package-manager-cache: false }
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
