// Connects mongosh's `db` to the application's database, or with ADMIN to the database `admin`. The password comes from a file
// and is never an argument.
const {
    ADMIN,
    AUTHORITY,
    QUORUM_CLUSTER,
    QUORUM_NAMESPACE,
    QUORUM_CLUSTER_DOMAIN,
    QUORUM_DATABASE,
    QUORUM_MEMBER,
} = process.env;
const secret = (key) =>
    encodeURIComponent(require("fs").readFileSync(`/quorum/credentials/${key}`, "utf8").trim());
const service = `${QUORUM_CLUSTER}.${QUORUM_NAMESPACE}.svc.${QUORUM_CLUSTER_DOMAIN}:27017`;
const tls = `&tls=true&tlsCAFile=${encodeURIComponent(AUTHORITY)}`;
// The client pod has no server of its own.
const administered = QUORUM_MEMBER
    ? "127.0.0.1:27017/admin?directConnection=true"
    : `${service}/admin?replicaSet=${QUORUM_CLUSTER}`;
db = connect(
    (ADMIN
        ? `mongodb://quorum:${secret("admin-password")}@${administered}`
        : `mongodb://${QUORUM_DATABASE}:${secret("app-password")}@${service}/${QUORUM_DATABASE}` +
          `?replicaSet=${QUORUM_CLUSTER}&authSource=${QUORUM_DATABASE}`) + tls,
);
