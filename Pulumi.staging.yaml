# yaml-language-server: $schema=docs/stack-schema.json
# Staging, on Google Cloud: as many members as a failover and an upgrade need, on small machines in one zone. `pulumi destroy` leaves
# nothing. New versions are tried here before they go to Pulumi.prod.yaml.
config:
  name: orders
  gcp:project: acme-staging
  version: 9.7.4
  platform: gke
  zones: [europe-west1-b]
  replicas: 3
  maxUnavailable: 1
  machines:
    type: e2-standard-2
    # With the data, 220 GB of SSD. New projects often have a quota of 250 GB.
    bootDisk: 40Gi
  gke:
    deletionProtection: false
  storage:
    size: 20Gi
    onDelete: delete
  resources:
    cpu: 500m
    memory: 4Gi
