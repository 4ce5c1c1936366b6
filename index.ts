// The program: it reads the stack's configuration, opens the platform, creates the database cluster, and returns the outputs.

import { DatabaseCluster, openPlatform, readConfiguration } from "./components";

async function program() {
    const { args, settings } = readConfiguration();

    // Do not change the names "kubernetes" and "database". Pulumi's names of all resources begin with them. Under other names, Pulumi
    // would delete the database cluster and create a new one, and no change rule could refuse that.
    const kubernetes = await openPlatform("kubernetes", args, settings);
    const database = new DatabaseCluster("database", { ...args, kubernetes });

    return {
        cluster: args.name,
        engine: args.engine,
        namespace: database.namespace,
        members: database.memberDetails,
        endpoints: database.endpoints,
        credentials: database.credentials,
        // For an application's stack (StackReference): host, port, username, password, database, uri, connection, ca.
        binding: database.binding,
        // To read it: pulumi stack output connection --show-secrets
        connection: database.connection,
        // The same for each entry of quorum:users.
        users: database.users,
        commands: database.commands,
        addons: database.addons,
        // Pulumi Cloud shows this as the stack's page.
        readme: database.readme,
        // Only on platform gke: the monthly cost, and a kubeconfig (pulumi stack output kubeconfig > kubeconfig).
        ...(kubernetes.cost && { cost: kubernetes.cost }),
        ...(kubernetes.kubeconfig && { kubeconfig: kubernetes.kubeconfig }),
    };
}

export = program;
