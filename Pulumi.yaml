name: quorum
description: Distributed databases on Kubernetes
main: index.ts
runtime:
  name: nodejs
  options:
    # Replaces Pulumi's TypeScript loader, which takes twice as long.
    typescript: false
    nodeargs: --require ./scripts/load-typescript.cjs
requiredPulumiVersion: ">=3.238.0"
# Values that all stacks share. A stack's own file takes precedence, key by key. No key has a type or a default here: Pulumi would then
# stop at the first wrong value, while the program lists all problems.
config:
  engine:
    value: mysql
  # Without this, a resource without a provider would be created in the current Kubernetes cluster of kubectl.
  pulumi:disable-default-providers:
    value: [kubernetes]
# The questions of `pulumi new`.
template:
  displayName: Quorum
  description: A distributed database on Kubernetes, with a stack for each environment
  config:
    name:
      description: Name of the database, the prefix of every object
      default: orders
    engine:
      description: cockroachdb, kaiwudb, mongodb, mysql, postgresql or yugabytedb
      default: mysql
    replicas:
      description: Members, spread over the zones and nodes that Kubernetes has
      default: "3"
  quickstart: |
    Choose the Kubernetes with `pulumi config set context NAME`, then run `pulumi preview`.
