// Stands for the package undici in bundles of the Kubernetes client. Quorum sends all requests with Node.js' own HTTP client
// (components/running/transport.ts, cli/kubernetes.ts), and undici would be the largest part of each bundle.
module.exports = {};
