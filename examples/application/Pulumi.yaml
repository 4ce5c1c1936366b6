name: shop
description: An application that takes its database from another stack
main: index.ts
runtime:
  name: nodejs
  options:
    typescript: false
    nodeargs: --require ../../scripts/load-typescript.cjs
config:
  databaseStack:
    type: string
    description: The database's stack, for example organization/quorum/prod
  image:
    type: string
    description: An image with MySQL's client, which is the whole application
    default: mysql:9.7
