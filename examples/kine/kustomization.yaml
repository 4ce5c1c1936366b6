# A sample application for any Kubernetes: kubectl apply --kustomize examples/kine
# The storefront asks the services catalog and stock. Its page is at port 30080 of every node.
namespace: shop
resources:
  - shop.yaml
configMapGenerator:
  - name: program
    files: [shop.mjs=shop.mts]
# What the three Deployments have in common.
patches:
  - target: { kind: Deployment }
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: all }
      spec:
        template:
          spec:
            # A deleted pod answers while requests come, for at most this time. It is longer than an outage of the control plane.
            terminationGracePeriodSeconds: 120
            containers:
              - name: service
                image: node:26.15.1-bookworm-slim
                command: [node, /program/shop.mjs]
                volumeMounts: [{ name: program, mountPath: /program }]
                securityContext: { runAsUser: 65534, allowPrivilegeEscalation: false }
                readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2 }
            volumes: [{ name: program, configMap: { name: program } }]
