# yaml-language-server: $schema=docs/stack-schema.json
# Production, on Google Cloud: five members over three zones of one region. A zone may fail, or one member while another one is upgraded.
# Neither Pulumi nor Google deletes the Kubernetes cluster until `deletionProtection` is false, and disks and passwords stay even then.
# Change the project and the zones. `pulumi preview` shows the costs first. See docs/gke.md.
config:
  name: orders
  gcp:project: acme-prod
  version: 9.7.4
  platform: gke
  zones: [europe-west1-b, europe-west1-c, europe-west1-d]
  replicas: 5
  maxUnavailable: 1
  machines:
    type: n4-standard-4
  gke:
    deletionProtection: true
  storage:
    size: 100Gi
    onDelete: keep
  # The bucket and the Secret with its HMAC keys are yours: docs/backup.md.
  addons: [backup]
  backup:
    store:
      bucket: acme-prod-backups
      endpoint: https://storage.googleapis.com
      secret: default/object-store
  resources:
    cpu: "2"
    memory: 12Gi
