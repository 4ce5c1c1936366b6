// Where a pod's containers find their files.

/** Paths of the mounts, the same in every container. */
export const PATHS = {
    /** The few shell scripts, in containers of the database's image. */
    scripts: "/quorum/scripts",
    configuration: "/quorum/configuration",
    /** The program, in containers of `agentImage`. */
    program: "/quorum/program",
    /** The folder with the program's plan (plans.ts). */
    plan: "/quorum/plan",
    /** The database's driver, where Node.js looks for the program's packages. */
    driver: "/quorum/node_modules",
    /** In memory. The program and the container of the database's image exchange requests there (runner.ts, agent/hooks.ts). */
    run: "/quorum/run",
    credentials: "/quorum/credentials",
    certificates: "/quorum/certificates",
    /** `server`, `token` and `ca.crt` of the Kubernetes cluster with the cluster record, for members in another one. */
    recordAccess: "/quorum/record-access",
    /** `ZONE.server`, `ZONE.token` and `ZONE.ca.crt` of the other Kubernetes clusters, for jobs. */
    remotes: "/quorum/remotes",
    /** Only in the pods of the add-on Kine. */
    kinePassword: "/quorum/kine-password",
    /** The token of the service account, where every Kubernetes client looks for it.  */
    api: "/var/run/secrets/kubernetes.io/serviceaccount",
} as const;

export type Paths = Readonly<Record<keyof typeof PATHS, string>>;
