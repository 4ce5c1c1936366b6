# A workflow for GitHub Actions: copy it to .github/workflows/. Other CI systems need the same three calls of Pulumi. Staging follows the
# branch main. Production follows when a reviewer approves the environment `prod` (Settings, Environments).
name: database
on:
  pull_request:
    types: [opened, synchronize, reopened, labeled]
  push:
    branches: [main]
  schedule:
    - cron: "0 3 * * *"

env:
  PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
  # For a backend of your own, set PULUMI_BACKEND_URL and PULUMI_CONFIG_PASSPHRASE instead.

permissions:
  contents: read
  id-token: write
  pull-requests: write

jobs:
  preview:
    # It finds the results of the rehearsals, so they are in the comment. A change that has broken something is refused there.
    needs: rehearse
    if: ${{ !cancelled() && github.event_name == 'pull_request' }}
    runs-on: ubuntu-latest
    steps:
      - &checkout
        uses: actions/checkout@v5
      - &node
        uses: actions/setup-node@v5
        with: { node-version: 26, cache: npm }
      - &login
        uses: google-github-actions/auth@v3
        with:
          workload_identity_provider: ${{ vars.GOOGLE_IDENTITY_PROVIDER }}
          service_account: ${{ vars.GOOGLE_SERVICE_ACCOUNT }}
      - &gcloud
        uses: google-github-actions/setup-gcloud@v3
        with: { install_components: gke-gcloud-auth-plugin }
      - &pulumi
        uses: pulumi/actions@v6
      - &install
        run: npm ci
      - id: preview
        # A refused change gets a comment, too. The job fails after that.
        run: |
          failed=
          for stack in staging prod; do
            pulumi preview --stack "$stack" --json > "$stack.json" || failed="$failed $stack"
          done
          echo "failed=$failed" >> "$GITHUB_OUTPUT"
      - run: node --import tsx examples/ci/comment.ts staging.json prod.json > comment.md
      - run: gh pr comment "$PULL_REQUEST" --body-file comment.md --edit-last --create-if-none
        env:
          GH_TOKEN: ${{ github.token }}
          PULL_REQUEST: ${{ github.event.pull_request.number }}
      - if: steps.preview.outputs.failed != ''
        run: exit 1

  # A copy costs money and has the real data. So it is made once when a person adds the label, and a reviewer approves it.
  rehearse:
    if: github.event.action == 'labeled' && github.event.label.name == 'rehearse'
    runs-on: ubuntu-latest
    environment: prod
    concurrency: database-rehearsal
    timeout-minutes: 360
    steps:
      - *checkout
      - *node
      - *login
      - *gcloud
      - *pulumi
      - *install
      # The exit code 3 means no result, for example without a change, or on platform gke (docs/rehearse.md).
      - run: |
          for stack in staging prod; do
            node cli/quorum.cjs rehearse --stack "$stack" --yes || echo "::warning::The rehearsal of $stack ended with exit code $?"
          done

  staging:
    if: github.event_name == 'push'
    runs-on: ubuntu-latest
    environment: staging
    # The next update continues one that was cut off. Two at a time would collide at the lock of the stack.
    concurrency: database-staging
    timeout-minutes: 360
    env: { STACK: staging }
    steps: &update
      - *checkout
      - *node
      - *login
      - *gcloud
      - *pulumi
      - *install
      - run: pulumi up --stack "$STACK" --yes

  prod:
    needs: staging
    runs-on: ubuntu-latest
    environment: prod
    concurrency: database-prod
    timeout-minutes: 360
    env: { STACK: prod }
    steps: *update

  drift:
    if: github.event_name == 'schedule'
    strategy:
      fail-fast: false
      matrix: { stack: [staging, prod] }
    runs-on: ubuntu-latest
    steps:
      - *checkout
      - *node
      - *login
      - *gcloud
      - *pulumi
      - *install
      # Compares the cluster with the program, and fails if an update would change something. It changes nothing, not even the state.
      - run: pulumi preview --stack ${{ matrix.stack }} --refresh --expect-no-changes --diff
