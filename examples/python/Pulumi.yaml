name: shop
description: A database, and its connection string for an application, from Python
runtime:
  name: python
  options:
    toolchain: pip
    virtualenv: venv
config:
  context:
    type: string
    description: Context in the kubeconfig. Default is its current context.
    default: ""
  memory:
    type: string
    description: Memory of each member
    default: 1Gi
