name: orders-on-gke
description: A program of your own that uses the components on Google Cloud
main: index.ts
runtime:
  name: nodejs
  options:
    typescript: false
    nodeargs: --require ../../scripts/load-typescript.cjs
