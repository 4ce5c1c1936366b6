# Quorum on kind, with the vendors' images. No other test has these images. The steps are in test/workflow.
name: images
on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "17 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

env:
  # The state ends with the runner.
  PULUMI_CONFIG_PASSPHRASE: test

jobs:
  laptop:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
        engine: [mysql, postgresql, mongodb]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - &checkout
        uses: actions/checkout@v5
        with: { persist-credentials: false }
      - &node
        uses: actions/setup-node@v5
        with: { node-version: 26, cache: npm }
      - &kind
        uses: helm/kind-action@v1
        with: { install_only: true }
      - run: kind create cluster --wait 5m
      - run: npm ci
      - run: npx pulumi login --local
      - run: node --import tsx test/workflow/main.ts laptop ${{ matrix.engine }}
      - if: failure() || cancelled()
        run: kind export logs logs
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.engine }}-${{ matrix.runner }}
          path: logs

  k3s:
    strategy:
      fail-fast: false
      matrix:
        engine: [postgresql, yugabytedb]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - *checkout
      - *node
      - *kind
      - run: kind create cluster --wait 5m
      - if: matrix.engine == 'yugabytedb'
        run: |
          docker build --tag localhost/kine-yugabytedb:workflow components/engines/yugabytedb/kine
          kind load docker-image localhost/kine-yugabytedb:workflow
      - run: npm ci
      - run: npx pulumi login --local
      - run: node --import tsx test/workflow/main.ts k3s ${{ matrix.engine }}
      - if: failure() || cancelled()
        run: |
          kind export logs logs
          journalctl --unit k3s --no-pager > logs/k3s.log
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: logs-k3s-${{ matrix.engine }}
          path: logs

  verify:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        engine: [mysql, postgresql, mongodb, cockroachdb, kaiwudb, yugabytedb]
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - *checkout
      - *node
      - *kind
      - uses: pulumi/actions@v6
      # Members are added only with five nodes, and these need more watches than a runner allows.
      - run: sudo sysctl fs.inotify.max_user_instances=1024
      - run: yq '.nodes += [.nodes[1], .nodes[2], .nodes[3]]' sandbox/kind.yaml | kind create cluster --config - --wait 5m
      - run: kubectl wait nodes --all --for=condition=Ready --timeout=5m
      - run: make verify ENGINE=${{ matrix.engine }} YES=1
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: verify-${{ matrix.engine }}
          path: verify-*.md

  facts:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - *checkout
      - *node
      - *kind
      - run: kind create cluster --wait 5m
      - run: npm ci
      - run: node --import tsx test/workflow/main.ts images
