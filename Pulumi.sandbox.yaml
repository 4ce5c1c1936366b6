# yaml-language-server: $schema=docs/stack-schema.json
# The sandbox: three members on the local Kubernetes that `make up` starts. Its images are built from Debian's packages.
config:
  name: orders
  image: localhost/mysql:9.7
  agentImage: localhost/node:26
  rcloneImage: localhost/rclone:sid
  version: 9.7.4
  replicas: 3
  zones: [a, b, c]
  storage:
    driver: local
    nodes:
      a: [a1, a2]
      b: [b1, b2]
      c: [c1, c2]
  resources:
    cpu: 100m
    memory: 1Gi
