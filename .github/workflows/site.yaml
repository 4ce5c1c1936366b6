# Builds and checks the site. Only a run that a person starts with `publish` puts it on GitHub Pages.
name: site
on:
  pull_request:
  push:
    branches: [main]
  workflow_dispatch:
    inputs:
      publish:
        description: Publish the site on GitHub Pages
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    env:
      # GitHub Pages serves a project's site below the name of its repository.
      SITE_BASE: /${{ github.event.repository.name }}/
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          cache: npm
          cache-dependency-path: |
            package-lock.json
            site/package-lock.json
      - run: make site
      # The runner's image has Chromium.
      - run: npm --prefix site run check
      - if: inputs.publish
        uses: actions/upload-pages-artifact@v4
        with: { path: site/dist }

  publish:
    if: inputs.publish
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v4
