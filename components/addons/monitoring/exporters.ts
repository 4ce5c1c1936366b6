// The engine's exporters: one for each member, in a pod of its own. In a member's pod an exporter would restart the member when it is
// added, and make the member unready when it crashes.

import type * as k8s from "@pulumi/kubernetes";
import type { Member } from "../../plan/topology";
import { MONITOR_USER, userSecret } from "../../plan/users";
import { METRICS_PORT } from "../../pod/metrics";
import type { ExporterPart } from "../../engines/engine";
import { resources } from "../../engines/requests";
import { RESTRICTED, variables } from "../../objects/pod";
import type { Logins } from "../../objects/users";
import {
    type ClusterAddOn,
    followingPasswords,
    reachable,
    registerConfigMap,
    registerInstances,
} from "../instances";

/** The label of an exporter's pod with the name of its member. The member's Service would select a pod with `quorum.dev/member`. */
export const TARGET_LABEL = "quorum.dev/target";

const REQUESTS = { cpu: "10m", memory: "64Mi" };
const MEMORY_LIMIT = "256Mi";

const LOGIN = "/etc/exporter/login";
const CONFIGURATION = "/etc/exporter/configuration";

export function registerExporters(
    addOn: ClusterAddOn,
    exporter: ExporterPart,
    { passwords }: Logins,
): void {
    const { cluster } = addOn;
    const files = `${addOn.name}-exporter`;
    const data = exporter.files?.(`${LOGIN}/ca.crt`);
    const configuration = data && registerConfigMap(addOn, files, data);
    const secretName = userSecret(cluster.spec, MONITOR_USER);
    const items = ["password", "ca.crt"].map((key) => ({ key, path: key }));
    for (const member of cluster.facts.members) {
        registerInstances(
            { ...addOn, name: addOn.name + member.name.slice(cluster.spec.name.length) },
            {
                replicas: 1,
                graceSeconds: 5,
                labels: { [TARGET_LABEL]: member.name },
                annotations: {
                    ...followingPasswords(passwords[MONITOR_USER]!),
                    ...(configuration && { "quorum.dev/checksum": configuration.checksum }),
                },
                containers: [containerOf(addOn, exporter, member)],
                volumes: [
                    { name: "login", secret: { secretName, items, defaultMode: 0o440 } },
                    ...(data ? [{ name: "configuration", configMap: { name: files } }] : []),
                ],
                after: [
                    ...cluster.options.dependsOn,
                    ...(configuration ? [configuration.resource] : []),
                ],
            },
        );
    }
}

function containerOf(
    { cluster: { spec, facts } }: ClusterAddOn,
    exporter: ExporterPart,
    member: Member,
): k8s.types.input.core.v1.Container {
    const { name, port } = METRICS_PORT;
    const { command, env, passwordVariable } = exporter.process({
        host: facts.address(member),
        user: MONITOR_USER,
        passwordFile: `${LOGIN}/password`,
        authorityFile: `${LOGIN}/ca.crt`,
        configuration: CONFIGURATION,
    });
    const secretKeyRef = { name: userSecret(spec, MONITOR_USER), key: "password" };
    return {
        name: "exporter",
        image: spec.monitoring!.image ?? exporter.image,
        imagePullPolicy: spec.imagePullPolicy,
        command: [...command, `--web.listen-address=:${port}`],
        env: [
            ...variables({ GOMAXPROCS: "1", ...env }),
            ...(passwordVariable ? [{ name: passwordVariable, valueFrom: { secretKeyRef } }] : []),
        ],
        ports: [{ name, containerPort: port }],
        resources: resources(spec, REQUESTS, MEMORY_LIMIT),
        securityContext: RESTRICTED,
        // No probe needs the database, so a member that is down blocks no update of its exporter.
        readinessProbe: reachable(port, 5, 3),
        volumeMounts: [
            { name: "login", mountPath: LOGIN, readOnly: true },
            ...(exporter.files
                ? [{ name: "configuration", mountPath: CONFIGURATION, readOnly: true }]
                : []),
        ],
    };
}
