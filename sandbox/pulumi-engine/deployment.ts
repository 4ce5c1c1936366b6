// A deployment: receives the program's registrations, decides on the steps, takes them, and keeps the state. This is the engine without its
// gRPC services, which are in server.ts.

import { status } from "@grpc/grpc-js";
import type { Callback } from "@pulumi/pulumi/proto/callback_pb.js";
import type {
    ReadResourceRequest,
    RegisterResourceRequest,
} from "@pulumi/pulumi/proto/resource_pb.js";
import { PluginError } from "../pulumi/grpc-handler.js";
import { Callbacks, type HookArguments } from "./callbacks.js";
import { kindOf } from "./force-new.js";
import { gcpAnswer, gcpFound, type GcpAnswer } from "./gcp/outputs.js";
import { hasNameOfItsOwn } from "./gcp/types.js";
import { Planner, type Decision, type Deletion } from "./planner.js";
import { textAt, valueAt } from "./property-path.js";
import { answerOf, type ComputedOutputs } from "./provider-outputs.js";
import type { HookMoment, InvokeCall, Message, Registration, Step } from "./registration.js";
import { registrationOf, registrationOfRead } from "./requests.js";
import { applyTransforms } from "./transforms.js";
import { createUrn, ROOT_STACK_TYPE, type StackIdentity } from "./urn.js";
import type { PropertyMap } from "./values.js";

export type InvokeAnswers = Readonly<Record<string, (args: PropertyMap) => PropertyMap>>;

/** Google's part of an update. Without this option, the answers are invented. Both methods reject with Google's error messages. */
export interface GoogleSide {
    /** Creates a resource, or updates the one from an earlier run. */
    put(registration: Registration, old: Registration | undefined): Promise<GcpAnswer>;
    remove(registration: Registration): Promise<void>;
}

export interface DeploymentOptions {
    at: StackIdentity;
    preview: boolean;
    outputsUnknown: boolean;
    config: Readonly<Record<string, string>>;
    /** The state after the previous run. */
    state: ReadonlyMap<string, Registration>;
    /** The error message if a provider refuses to create, update or delete a resource; undefined if it does not. */
    failOn: (urn: string) => string | undefined;
    computed: ComputedOutputs;
    invokes: InvokeAnswers;
    /** Default: Google accepts everything. */
    google?: GoogleSide | undefined;
}

export class Deployment {
    readonly resources: Registration[] = [];
    readonly messages: Message[] = [];
    readonly invokes: InvokeCall[] = [];
    readonly steps: Step[] = [];
    readonly callbacks = new Callbacks();
    stackOutputs: PropertyMap = {};
    rootUrn = "";
    /** Whether a step has failed, so that the whole deployment fails. */
    failed = false;

    /** Whether the engine has failed. It then accepts no more calls, so that the program ends. */
    private isDown = false;
    private readonly planner: Planner;
    private readonly byUrn = new Map<string, Registration>();
    private readonly decisions = new Map<string, Decision>();
    /** Resources that this run has created, updated, read or left unchanged, in order. */
    private readonly done = new Map<string, Registration>();
    /** URNs of the previous state that are deleted, or that continue in `done`. */
    private readonly gone = new Set<string>();
    /** Existing objects: those of Kubernetes by cluster, kind, namespace and name, and Google's resources by id. */
    private readonly objects = new Map<string, string>();
    /** The answers of `google`, by URN. */
    private readonly answers = new Map<string, GcpAnswer>();
    private readonly transforms = new Map<string, Callback[]>();

    constructor(private readonly options: DeploymentOptions) {
        this.planner = new Planner(options.state, options.config);
        for (const registration of options.state.values()) {
            this.noteObject(registration);
        }
    }

    /** The stack's state after this run. */
    stateAfter(): ReadonlyMap<string, Registration> {
        if (this.options.preview) {
            return this.options.state;
        }
        const left = [...this.options.state].filter(([urn]) => !this.gone.has(urn));
        return new Map([...this.done, ...left.filter(([urn]) => !this.done.has(urn))]);
    }

    async register(request: RegisterResourceRequest): Promise<Registration> {
        this.refuseWhenDown();
        this.inheritFromParent(request);
        await this.transform(request);
        const urn = createUrn(
            this.options.at,
            request.getParent(),
            request.getType(),
            request.getName(),
        );
        const registration = registrationOf(urn, request);
        this.transforms.set(urn, request.getTransformsList());
        this.enter(registration);
        this.refuseDefaultProvider(registration);
        await this.take(registration);
        return registration;
    }

    async read(request: ReadResourceRequest): Promise<Registration> {
        this.refuseWhenDown();
        const urn = createUrn(
            this.options.at,
            request.getParent(),
            request.getType(),
            request.getName(),
        );
        const registration = registrationOfRead(urn, request);
        this.enter(registration);
        await this.take(registration);
        return registration;
    }

    private enter(registration: Registration): void {
        const { urn } = registration;
        if (this.byUrn.has(urn)) {
            this.fail(urn, `Duplicate resource URN '${urn}'; try giving it a unique name`);
        }
        if (registration.type === ROOT_STACK_TYPE) {
            this.rootUrn = urn;
        }
        this.byUrn.set(urn, registration);
        this.resources.push(registration);
    }

    private inheritFromParent(request: RegisterResourceRequest): void {
        const parent = this.byUrn.get(request.getParent());
        if (parent === undefined) {
            return;
        }
        if (!request.hasProtect()) {
            request.setProtect(parent.protect);
        }
        if (!request.hasRetainondelete()) {
            request.setRetainondelete(parent.retainOnDelete);
        }
        if (request.getDeletedwith() === "") {
            request.setDeletedwith(parent.deletedWith);
        }
        const packageName = request.getType().split(":")[0]!;
        if (request.getCustom() && request.getProvider() === "") {
            request.setProvider(parent.providers[packageName] ?? "");
        }
        if (!request.getCustom()) {
            const own = request.getProvidersMap();
            for (const [name, reference] of Object.entries(parent.providers)) {
                if (!own.has(name)) {
                    own.set(name, reference);
                }
            }
        }
    }

    private async transform(request: RegisterResourceRequest): Promise<void> {
        const transforms = [...request.getTransformsList()];
        let parent = request.getParent();
        while (parent !== "") {
            transforms.push(...(this.transforms.get(parent) ?? []));
            parent = this.byUrn.get(parent)?.parent ?? "";
        }
        await applyTransforms(request, transforms, this.callbacks);
        this.refuseWhenDown();
    }

    private refuseDefaultProvider(registration: Registration): void {
        const { urn, type, custom, provider } = registration;
        const packageName = type.split(":")[0]!;
        if (!custom || provider !== "" || packageName === "pulumi") {
            return;
        }
        const setting = this.options.config["pulumi:disable-default-providers"];
        const disabled = setting === undefined ? [] : (JSON.parse(setting) as string[]);
        if (disabled.includes("*") || disabled.includes(packageName)) {
            const text = `Default provider for '${packageName}' disabled. '${urn}' must use an explicit provider.`;
            this.fail(urn, text);
        }
    }

    private async take(registration: Registration): Promise<void> {
        const decision = this.planner.decide(registration);
        this.decisions.set(registration.urn, decision);
        if (decision.refusal !== "") {
            this.report(registration.urn, decision.refusal);
            if (!this.options.preview) {
                throw this.shutDown();
            }
        }
        await this.deleteFirst(decision);
        switch (decision.operation) {
            case "read":
                this.answerRead(registration);
                break;
            case "same":
                this.settle(registration, decision);
                break;
            default:
                await this.change(registration, decision);
        }
        this.refuseWhenDown();
    }

    private async deleteFirst(decision: Decision): Promise<void> {
        const { operation, old, deleteBeforeReplace, alreadyDeleted } = decision;
        if (
            operation !== "replace" ||
            !deleteBeforeReplace ||
            alreadyDeleted ||
            old === undefined
        ) {
            return;
        }
        for (const registration of [...decision.deletedFirst, old]) {
            if (!(await this.deleteOne({ registration, step: "delete-replaced" }))) {
                throw this.shutDown();
            }
        }
    }

    private answerRead(registration: Registration): void {
        this.steps.push({ urn: registration.urn, step: "read" });
        const [name, namespace] = registration.id.split("/").reverse();
        const metadata: PropertyMap = {
            name: name!,
            namespace: namespace ?? null,
            // There is no Kubernetes cluster that the UID of a namespace could identify.
            ...(!registration.type.endsWith(":Namespace") && { uid: `uid-of-${registration.id}` }),
        };
        // The values of the existing resource override those of the program.
        registration.outputs = {
            ...registration.inputs,
            ...(kindOf(registration.type) === undefined ? {} : { metadata }),
            ...gcpFound(registration, this.providerInputs(registration)),
            ...this.options.computed(registration),
        };
        this.done.set(registration.urn, registration);
    }

    /** Creates, updates or replaces a resource, and runs the hooks before and after the step. */
    private async change(registration: Registration, decision: Decision): Promise<void> {
        const { old, operation } = decision;
        const isCreation = operation !== "update";
        registration.id = isCreation ? "" : (old?.id ?? "");
        const before: HookArguments = isCreation
            ? { newInputs: registration.checkedInputs }
            : {
                  newInputs: registration.checkedInputs,
                  oldInputs: old?.checkedInputs,
                  oldOutputs: old?.outputs,
              };
        const refusal = await this.runHooks(
            isCreation ? "beforeCreate" : "beforeUpdate",
            registration,
            before,
        );
        if (refusal !== undefined) {
            this.fail(registration.urn, refusal);
        }
        if (registration.custom && !this.options.preview) {
            await this.askProvider(registration, decision);
        }
        this.settle(registration, decision);
        if (registration.custom) {
            await this.runAfterHooks(registration);
        }
    }

    /** Fails the step if the test, the cluster or Google refuses it. */
    private async askProvider(registration: Registration, decision: Decision): Promise<void> {
        const isUpdate = decision.operation === "update";
        const error =
            (isUpdate ? undefined : this.nameConflict(registration)) ??
            this.options.failOn(registration.urn) ??
            (await this.askGoogle(registration, (google) =>
                google
                    .put(registration, isUpdate ? decision.old : undefined)
                    .then((answer) => void this.answers.set(registration.urn, answer)),
            ));
        if (error !== undefined) {
            this.keepPartly(registration, decision, error);
            this.fail(registration.urn, error);
        }
    }

    /** The error message of `google`; undefined if it accepts the step or is not used. */
    private async askGoogle(
        { type }: Registration,
        ask: (google: GoogleSide) => Promise<void>,
    ): Promise<string | undefined> {
        const { google } = this.options;
        return google === undefined || !type.startsWith("gcp:")
            ? undefined
            : ask(google).then(
                  () => undefined,
                  (error: unknown) => (error as Error).message,
              );
    }

    /**
     * Keeps a Kubernetes object in the state if it exists but never became ready. After a failed update, the state has the old inputs, so
     * that the next run tries again. Any other resource that failed to be created does not exist.
     */
    private keepPartly(registration: Registration, decision: Decision, error: string): void {
        const isObject = kindOf(registration.type) !== undefined;
        if (!isObject || this.nameConflict(registration) === error) {
            return;
        }
        const { old, operation } = decision;
        const checkedInputs =
            operation === "update" && old !== undefined
                ? old.checkedInputs
                : registration.checkedInputs;
        const answer = this.answer(registration, decision);
        this.keep({ ...registration, ...answer, checkedInputs, initError: error }, old);
    }

    private nameConflict(registration: Registration): string | undefined {
        const key = this.objectKey(registration);
        if (key === undefined || !this.objects.has(key)) {
            return undefined;
        }
        const kind = kindOf(registration.type)?.kind;
        if (kind === undefined) {
            return `googleapi: Error 409: The resource '${key}' already exists, alreadyExists`;
        }
        const name = textAt(registration.checkedInputs, "metadata.name");
        return `resource "${registration.urn}" was not successfully created by the Kubernetes API server: ${kind} "${name}" already exists`;
    }

    /** A key that only one existing object can have; undefined if it is not known. */
    private objectKey(registration: Registration): string | undefined {
        const kind = kindOf(registration.type);
        if (kind === undefined && registration.managed && hasNameOfItsOwn(registration.type)) {
            return registration.id === "" ? this.googleId(registration) : registration.id;
        }
        const name = valueAt(registration.checkedInputs, "metadata.name");
        const isObject = kind !== undefined && registration.custom && registration.managed;
        if (!isObject || typeof name !== "string" || kind.kind.endsWith("Patch")) {
            return undefined;
        }
        const given = valueAt(registration.checkedInputs, "metadata.namespace");
        const namespace = typeof given === "string" ? given : "";
        return [registration.provider, kind.group, kind.kind, namespace, name].join(" ");
    }

    private googleId(registration: Registration): string | undefined {
        return this.options.preview
            ? undefined
            : gcpAnswer(registration, this.providerInputs(registration), false)?.id;
    }

    private noteObject(registration: Registration): void {
        const key = this.objectKey(registration);
        if (key !== undefined) {
            this.objects.set(key, registration.urn);
        }
    }

    private answer(registration: Registration, decision: Decision) {
        return answerOf(registration, decision, {
            preview: this.options.preview,
            unknown: this.options.outputsUnknown,
            computed: this.options.computed,
            providerInputs: this.providerInputs(registration),
            google: this.answers.get(registration.urn),
        });
    }

    private providerInputs({ provider, type }: Registration): PropertyMap {
        return this.planner.providerInputs(provider, type.split(":")[0]!);
    }

    /** Completes a step: gives the registration its id and outputs, and adds it to the state. */
    private settle(registration: Registration, decision: Decision): void {
        const { operation } = decision;
        this.steps.push({
            urn: registration.urn,
            step: operation === "replace" ? "create-replacement" : operation,
        });
        if (registration.custom) {
            const { id, outputs } = this.answer(registration, decision);
            registration.id = registration.importId === "" ? id : registration.importId;
            registration.outputs = outputs;
        } else if (operation === "same") {
            // An updated component has no outputs until it registers them again (engine: UpdateStep).
            registration.outputs = decision.old?.outputs ?? {};
        }
        this.keep(registration, decision.old);
    }

    private keep(registration: Registration, old: Registration | undefined): void {
        this.done.set(registration.urn, registration);
        this.noteObject(registration);
        if (old !== undefined) {
            this.gone.add(old.urn);
        }
    }

    async registerOutputs(urn: string, outputs: PropertyMap): Promise<void> {
        this.refuseWhenDown();
        const registration = this.byUrn.get(urn);
        if (registration === undefined) {
            throw new Error(`cannot complete a resource '${urn}' whose registration isn't pending`);
        }
        registration.outputs = outputs;
        if (urn === this.rootUrn) {
            this.stackOutputs = outputs;
        }
        if (!registration.custom) {
            await this.runAfterHooks(registration);
        }
        this.refuseWhenDown();
    }

    private async runAfterHooks(registration: Registration): Promise<void> {
        const decision = this.decisions.get(registration.urn)!;
        const { operation, old } = decision;
        if (operation === "same" || operation === "read") {
            return;
        }
        const isUpdate = operation === "update";
        const error = await this.runHooks(isUpdate ? "afterUpdate" : "afterCreate", registration, {
            newInputs: registration.checkedInputs,
            newOutputs: registration.outputs,
            oldInputs: isUpdate ? old?.checkedInputs : undefined,
            oldOutputs: isUpdate ? old?.outputs : undefined,
        });
        if (error !== undefined) {
            this.fail(registration.urn, error);
        }
    }

    /** Runs the hooks of one moment. Stops at the first failure, and returns the engine's message for it. */
    private async runHooks(
        moment: HookMoment,
        registration: Registration,
        args: HookArguments,
    ): Promise<string | undefined> {
        const when = moment.startsWith("before") ? "before" : "after";
        for (const name of registration.hooks[moment] ?? []) {
            const hook = this.callbacks.hook(name);
            if (hook === undefined) {
                return `hook "${name}" was not registered`;
            }
            if (this.options.preview && !hook.onDryRun) {
                continue;
            }
            const error = await this.callbacks.callHook(hook, registration, args);
            if (error !== undefined) {
                return `${when} hook "${name}" failed: ${error}`;
            }
        }
        return undefined;
    }

    invoke(token: string, args: PropertyMap, provider: string): PropertyMap {
        this.refuseWhenDown();
        const answer = {
            ...this.options.invokes,
            "pulumi:pulumi:getResource": this.lookUp,
            "pulumi:pulumi:readStackResourceOutputs": this.listStored,
        }[token];
        if (answer === undefined) {
            throw new Error(
                `the fake engine has no answer to the function ${token}: give runProgram one in \`invokes\``,
            );
        }
        const result = answer(args);
        this.invokes.push({ token, args, provider, result });
        return result;
    }

    /** pkg/backend/backend.go, GetStackResourceOutputs */
    private readonly listStored = (): PropertyMap => ({
        outputs: Object.fromEntries(
            [...this.stateAfter()].map(([urn, { type, outputs }]) => [urn, { type, outputs }]),
        ),
    });

    private readonly lookUp = (args: PropertyMap): PropertyMap => {
        const urn = textAt(args, "urn");
        const found = this.byUrn.get(urn) ?? this.options.state.get(urn);
        if (found === undefined) {
            throw new Error(`unknown resource ${urn}`);
        }
        return { urn, id: found.id, state: found.outputs };
    };

    /** Deletes the resources that the program no longer registers. Called when the program has succeeded. */
    async finish(): Promise<void> {
        this.refuseWhenDown();
        for (const deletion of this.planner.deletions()) {
            if (!(await this.deleteOne(deletion))) {
                break;
            }
        }
    }

    /** Deletes one resource. Returns false if the deletion failed and the run must end. */
    private async deleteOne({ registration, step }: Deletion): Promise<boolean> {
        const { urn } = registration;
        const args = { oldInputs: registration.checkedInputs, oldOutputs: registration.outputs };
        const refusal = await this.runHooks("beforeDelete", registration, args);
        if (refusal !== undefined) {
            this.report(urn, refusal);
            return false;
        }
        if (registration.protect && step === "delete") {
            // As in the engine, the other deletions continue, so that one run reports every protected resource.
            this.report(
                urn,
                `resource "${urn}" cannot be deleted because it is protected: remove \`protect\` from it ` +
                    `and run an update first, or use \`pulumi state unprotect '${urn}'\``,
            );
            return true;
        }
        const error =
            this.options.preview || registration.retainOnDelete
                ? undefined
                : (this.options.failOn(urn) ??
                  (await this.askGoogle(registration, (google) => google.remove(registration))));
        if (error !== undefined && registration.custom) {
            this.report(urn, error);
            return false;
        }
        this.steps.push({ urn, step });
        this.forget(registration);
        const late = await this.runHooks("afterDelete", registration, args);
        if (late !== undefined) {
            this.report(urn, late);
        }
        return late === undefined;
    }

    private forget(registration: Registration): void {
        if (this.options.preview) {
            return;
        }
        this.gone.add(registration.urn);
        const key = this.objectKey(registration);
        if (key !== undefined && !registration.retainOnDelete) {
            this.objects.delete(key);
        }
    }

    log(message: Message): void {
        this.messages.push(message);
    }

    private report(urn: string, text: string): void {
        this.failed = true;
        this.messages.push({ severity: "error", text, urn });
    }

    private fail(urn: string, text: string): never {
        this.report(urn, text);
        throw this.shutDown();
    }

    private shutDown(): PluginError {
        this.isDown = true;
        return new PluginError("resource monitor shut down", status.UNAVAILABLE);
    }

    private refuseWhenDown(): void {
        if (this.isDown) {
            throw this.shutDown();
        }
    }
}
