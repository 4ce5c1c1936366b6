// Registers the resources of a database cluster, in the order of their dependencies.

import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { Refusal } from "./specification/refusal";
import { diskSizesOf } from "./plan/disks";
import { isRehearsalCopy, objectNames } from "./plan/names";
import type { Member } from "./plan/topology";

import { Connection } from "./running/connection";
import { memberIn } from "./running/progress";
import { tellRefusedPods } from "./running/refused-pods";
import { reserveSteps } from "./running/steps";
import { isProtected, unknownText, valueIfKnown } from "./running/update";
import type { Guard } from "./rules/guard";
import { checkClaims } from "./rules/kept-data";
import { checkPasswordsAfter, stepsAtOnce } from "./rules/reality";
import { applicationLogin, bindingAfter, bindingOf, registerBinding } from "./objects/binding";
import type { Children } from "./objects/children";
import { ClientPod } from "./objects/client-pod";
import { type Cluster, clusterOf } from "./objects/cluster";
import { registerBase } from "./objects/base";
import { hasRun } from "./objects/job";
import { guardKeptData } from "./objects/kept-data";
import { Leftovers } from "./objects/leftovers";
import { Location } from "./objects/location";
import { type Holder, registerHolder, whenCreated } from "./objects/lock";
import { registerMajorUpgrade } from "./objects/major-upgrade";
import { type MemberArgs, MemberResource } from "./objects/member";
import {
    checkStoredPods,
    memberHooks,
    MembershipWatch,
    reachedHooks,
} from "./objects/member-checks";
import { Membership } from "./objects/membership";
import { inNamespace } from "./objects/namespace";
import { commandsOf, endpointsOf, memberOutputs } from "./objects/outputs";
import { registerProbe } from "./objects/probe";
import { readmeOf } from "./objects/readme";
import { registerReached } from "./objects/record";
import { type Place, placeOf } from "./objects/remote";
import { registerResult } from "./objects/result";
import { registerRotation } from "./objects/rotation";
import { lookForStrays } from "./objects/strays";
import { registerUsers } from "./objects/users";
import { adoptingProviderOf } from "./objects/platform";
import { openStorage } from "./storage";
import { ADDONS } from "./addons";
import type { AddonOutputs } from "./addons/outputs";
import { registerFollower } from "./addons/follower";
import { registerOrigin } from "./addons/origin";
import type { Request } from "./request";
import { uidOf } from "./objects/identity";

/** The component that gets the resources. */
export interface Component {
    readonly parent: pulumi.Resource;
    readonly children: Children;
    readonly guard: Guard;
}

export type Registered = Awaited<ReturnType<typeof registerDatabase>>;

/**
 * Registers all resources, as soon as other databases leave enough of Pulumi's parallel steps. Resolves to the outputs, and to
 * the promise that the resources are `completed`.
 */
export async function registerDatabase(request: Request, { parent, children, guard }: Component) {
    const { name, accepted, kubernetes, running, inputs } = request;
    const { spec } = accepted;
    const location = { spec, platform: kubernetes, inputs };
    await guard.accept(
        parent,
        (mustCompare) => new Location(name, { ...location, mustCompare }, parent).checked,
    );
    const holder = await registerHolder(request, parent, guard);
    if (request.hasLooked && !guard.isCreation) checkClaims(running!, spec);
    const connection = new Connection(kubernetes.client);
    const adoptingProvider = adoptingProviderOf(spec, kubernetes);
    // `cluster` is the part in the only Kubernetes cluster, or in the first of several. It has the cluster record, the jobs and the passwords.
    const cluster = clusterOf({
        ...request.parts,
        instance: name,
        parent,
        adoptingProvider,
        connection,
        isProtected: isProtected(parent),
    });
    const hasPast = request.hasLooked && (!guard.isCreation || spec.adopt);
    const leftovers = hasPast
        ? new Leftovers({
              ...{ cluster, kubernetes, guard, state: request.state },
              urn: (await valueIfKnown(parent.urn))!,
              id: await valueIfKnown(holder.id),
          })
        : undefined;
    const tellStrays = hasPast ? lookForStrays(spec, request) : undefined;
    const circumstances = { ...request, guard, leftovers };
    const register = <T>(work: () => T) => children.register(cluster, circumstances, work);
    const locked = register(() => inNamespace(cluster, holder));
    await whenCreated(spec, locked.lock);
    children.waitFor(locked.options.dependsOn);
    const steps = running && !pulumi.runtime.isDryRun() ? stepsAtOnce(running, accepted) : 1;
    // A single step waits for no other.
    const freeSteps = steps > 1 ? await reserveSteps(steps) : undefined;
    const { outputs, job, ready, places } = register(() =>
        registerResources(locked, { ...request, holder }, guard),
    );
    const protection = children.registerProtection(cluster, request.inputs);

    const stopTelling = tellRefusedPods({
        connection,
        namespace: spec.namespace,
        prefixes: [spec.name, name],
    });
    void valueIfKnown(ready).then(freeSteps, freeSteps);
    // With --continue-on-error or --target, Pulumi goes on to its deletions after a failed or skipped step. Only a failed program stops it.
    const checkResult = async () => {
        const guarded = request.hasLooked
            ? places.map((each) => guardKeptData(each.cluster, ready))
            : [];
        await Promise.all([job.started, job.ended, ...guarded]);
        await valueIfKnown(protection.urn);
        guard.checkAccepted();
        if (!pulumi.runtime.isDryRun()) {
            await checkPasswordsAfter(request.look, spec);
            await checkStoredPods(cluster, outputs.members, request);
            await children.checkSteps(spec.name);
        }
        await children.retention.check(spec.name);
        await tellStrays?.(children.names);
    };
    return {
        ...outputs,
        namespace: after(locked.options.dependsOn).apply(() => spec.namespace),
        completed: checkResult().finally(stopTelling),
    };
}

function registerResources(
    cluster: Cluster,
    request: Request & { readonly holder: Holder },
    guard: Guard,
) {
    const { engine, facts, spec, connection } = cluster;
    const { kubernetes, running, stack, input } = request;
    const { afterBase, places, record, ...base } = registerBase(cluster, request);
    const addOnArgs = { record: uidOf(record), connection };
    const origin = registerOrigin(afterBase, running, addOnArgs);
    const afterOrigin = afterBase.after(origin ? [origin.first] : []);
    const watch = new MembershipWatch(cluster, running, guard);
    const membership: Membership = new Membership(afterOrigin, {
        record,
        running,
        hooks: watch.hooks,
        connection,
        placeOf: (line) => members.get(memberIn(line, facts.members)!) ?? membership,
    });
    const hooks = memberHooks(cluster, { guard, check: membership.check });
    const job = watch.watch(membership.job);
    const newDiskSize =
        running && origin?.enlargesDisk
            ? pulumi.output(largestDiskAfter(origin.first, request))
            : undefined;
    const members = registerMembers(
        afterOrigin,
        places,
        { check: membership.check, hooks, accepted: job.started, newDiskSize },
        request,
    );

    const started = [membership, ...members.values()];
    const major = registerMajorUpgrade(afterBase.after(started), running);
    const dataJobs = [...(origin?.registerLoad(started) ?? []), ...(major ? [major.upgrade] : [])];
    const formed = [...started, ...dataJobs];
    // Everything that uses a password is registered after the job that changes passwords.
    const users = registerUsers(afterBase.after(formed), { ...addOnArgs, running });
    const prepared = [...formed, ...(users ? [users.job] : [])];
    const rotation = registerRotation(afterBase.after(prepared), running?.hasPasswords === false);
    const database = [...prepared, ...(rotation ? [rotation] : [])];
    const passwords = rotation?.values ?? base.passwords;
    kubernetes.vault?.keep(passwords, cluster);
    const binding = bindingOf(cluster, applicationLogin(cluster, passwords), base.authority);
    const bindings = places.map((place) => registerBinding(place.cluster.after(database), binding));
    const client = new ClientPod(afterBase.after(database));
    if (isRehearsalCopy(spec)) registerProbe(afterBase.after(database));
    const logins = users?.registerLogins(afterBase.after(database), base.authority);
    const withUsers = [...database, ...(logins?.resources ?? [])];
    const listed = facts.members.map((member) => members.get(member)!);
    registerReached(
        afterBase.after([...withUsers, client]),
        {
            stack,
            asked: input,
            specification: spec,
            holder: request.holder.id,
            update: base.update,
        },
        reachedHooks(cluster, guard, listed, membership.job),
    );
    registerFollower(afterBase, { ...addOnArgs, database });
    const addons: AddonOutputs = Object.fromEntries(
        spec.addons.map((addon) => [
            addon,
            ADDONS[addon](afterBase, {
                ...addOnArgs,
                database: withUsers,
                logins,
            }),
        ]),
    );
    registerResult(afterBase.after(withUsers), {
        running,
        jobs: [users?.job, rotation?.job, logins?.job, major?.afterwards].filter((each) => !!each),
        pooler: addons.pooler?.write,
    });

    // These outputs wait for the members and the jobs. So the database answers at every address that a stack prints.
    const parts = [
        membership.job,
        ...dataJobs,
        ...(major ? [major.afterwards] : []),
        ...listed.map(({ statefulSet }) => statefulSet),
    ];
    const ready = pulumi.all(parts.map(({ id }) => id));
    const memberDetails = ready.apply(() => memberOutputs(listed, places));
    const addresses = () => endpointsOf(cluster, base.access);
    // A new job does not change the addresses. If a preview did not know them, it would plan to replace what uses them.
    const endpoints =
        pulumi.runtime.isDryRun() && running?.reached
            ? after(parts).apply(addresses)
            : ready.apply(addresses);
    const commands = client.template.id.apply(() => commandsOf(engine, spec));
    const readme = pulumi
        .output({ members: memberDetails, endpoints, commands, archive: addons.backup?.url })
        .apply((parts) => readmeOf(cluster, { ...parts, cost: kubernetes.cost }));
    const bound = bindingAfter(binding, bindings);
    const outputs = {
        spec,
        members: listed,
        memberDetails,
        endpoints,
        credentials: after(bindings).apply(() => objectNames(spec).credentials),
        binding: bound,
        connection: bound.connection,
        users: logins?.bindings ?? {},
        commands,
        addons,
        readme,
    };
    return { outputs, job, ready, places };
}

/**
 * Reads the size of the largest disk again, once a job has succeeded. The result must not be an output of the job: Pulumi would delete the
 * disks with that size whenever it replaces the job.
 */
async function largestDiskAfter(
    job: k8s.batch.v1.Job,
    { accepted: { spec, plan }, look }: Request,
): Promise<pulumi.Input<string>> {
    // With --continue-on-error, a job that has failed has an ID too.
    if (!(await valueIfKnown(job.id)) || !(await hasRun(job, {}))) {
        if (pulumi.runtime.isDryRun()) return unknownText();
        throw new Refusal(
            `${spec.name}: the job that copies the origin has failed or was left out, so the size of the other disks is unknown. Correct the cause, and run the update without --target and --exclude.`,
        );
    }
    const running = await look();
    if (running) return diskSizesOf(spec, plan, running).largest;
    throw new Refusal(
        `${spec.name}: the size of the first member's disk could not be read from Kubernetes. Run the update again.`,
    );
}

/** Waits for resources and depends on them. Unlike their IDs, it is known in a preview that creates or replaces them. */
const after = (resources: readonly pulumi.Resource[]) =>
    pulumi.all(resources.map(({ urn }) => urn));

/** Registers the members in the order in which an update changes them. */
function registerMembers(
    afterBase: Cluster,
    places: readonly Place[],
    {
        check,
        newDiskSize,
        ...args
    }: Pick<Membership, "check"> & Omit<MemberArgs, "storage" | "previous">,
    { kubernetes, running }: Request,
): ReadonlyMap<Member, MemberResource> {
    const { engine, facts } = afterBase;
    const areTogether = Boolean(running?.record && engine.stopOfAll?.(running.record));
    const members = new Map<Member, MemberResource>();
    const storages = new Map(places.map((place) => [place, openStorage(place.cluster)]));
    // If Kubernetes does not say what runs, assume that every member runs.
    const isThere = (member: Member) =>
        !areTogether && (running?.members.some(({ name }) => name === member.name) ?? true);
    for (const member of facts.chain) {
        const place = placeOf(member, places);
        const needed = [
            ...afterBase.options.dependsOn,
            check,

            ...place.base,
            ...kubernetes.machinesOf(member.zone),
        ];
        const resource = new MemberResource(place.cluster.after(needed), member, {
            storage: storages.get(place)!,
            // The origin job needs the primary's claim, so that one cannot wait for the job.
            newDiskSize: member.name === facts.primary.name ? undefined : newDiskSize,
            previous: facts.before(member, isThere).map((earlier) => members.get(earlier)!),
            ...args,
        });
        members.set(member, resource);
    }
    return members;
}
