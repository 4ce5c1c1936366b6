// Translates the events of Pulumi's engine into the terms of a database: members, the effects of changes, and progress.

import { runtime } from "@pulumi/pulumi";
import type { EngineEvent, OpMap, OpType, StepEventMetadata } from "@pulumi/pulumi/automation";
import { memberIn } from "../components/running/progress";
import { type AcceptedSpec, membersOf } from "../components/rules/accept";
import {
    refusalOf,
    remarksOn,
    remarksOnDrift,
    type RecordedChange,
    type Remark,
} from "../components/rules/remarks";
import type { Running } from "../components/running/running";
import type { Member } from "../components/plan/topology";

/** An event during an update. */
export interface Progress {
    /** The member that the event is about. Left out if it is about the cluster. */
    readonly member?: string;
    /** The member's new stage. Left out of messages between two stages. */
    readonly stage?: Stage;
    /** A text for people. Without a stage it is a line from the log of the membership job. */
    readonly text: string;
}

/** The stages of a member. A `ready` member has caught up and serves clients. The process of a `gone` member has ended. */
export type Stage = "joining" | "updating" | "ready" | "leaving" | "gone";

/** The effects of an update. */
export interface Changes {
    /** The members of the previous update, whether it completed or not. */
    readonly before: readonly Member[];
    readonly after: readonly Member[];
    /** The remarks that `pulumi preview` prints. */
    readonly remarks: readonly Remark[];
    /** Number of resources that are created, updated, replaced, deleted, or unchanged. */
    readonly resources: OpMap;
}

/** Thrown if an update fails before its end. Completed steps stay, and the next update continues from there. */
export class UpdateFailedError extends Error {
    public constructor(
        /** The errors that Pulumi printed. */
        public readonly errors: readonly string[],
        // Not the type ErrorOptions: programs for ES2020 do not have it.
        options?: { readonly cause?: unknown },
    ) {
        super(errors.join("\n"), options);
        this.name = "UpdateFailedError";
    }
}

const DATABASE = "quorum:index:DatabaseCluster";
/** The program registers it only after the change rules have accepted the update. */
const LOCATION = "quorum:index:Location";
/** Matches the URN of a component (`...::PARENT$TYPE::NAME`). Messages about other resources come from providers. */
const OF_OURS = /[:$]quorum:index:\w+::/;
const MEMBER_LABEL = "quorum.dev/member";

/** The stage of a member when a step on its StatefulSet begins, and when it ends. */
const BEGINNINGS: Partial<Record<OpType, Stage>> = { create: "joining", update: "updating" };
const ENDS: Partial<Record<OpType, Stage>> = { create: "ready", update: "ready", delete: "gone" };

/** Collects the engine's events during one command. */
export class Listener {
    private before: readonly Member[] = [];
    private after: readonly Member[] = [];
    private remarks: readonly Remark[] = [];
    private change: RecordedChange = {};
    private resources: OpMap = {};
    private readonly errors: string[] = [];

    /** `accepted` and `running` are undefined for a command that destroys the database. */
    public constructor(
        private readonly accepted: AcceptedSpec | undefined,
        private readonly running: Running | undefined,
        private readonly tell: (progress: Progress) => void = () => undefined,
    ) {}

    public readonly hear = (event: EngineEvent): void => {
        const { resourcePreEvent, resOutputsEvent, diagnosticEvent, summaryEvent } = event;
        if (resourcePreEvent) {
            this.begin(resourcePreEvent.metadata, resourcePreEvent.planning === true);
        } else if (resOutputsEvent && !resOutputsEvent.planning) {
            this.end(resOutputsEvent.metadata);
        } else if (diagnosticEvent?.severity === "error") {
            this.fail(diagnosticEvent.message.trim());
        } else if (diagnosticEvent?.ephemeral && OF_OURS.test(diagnosticEvent.urn ?? "")) {
            this.say(diagnosticEvent.message.trim());
        } else if (summaryEvent) {
            this.resources = summaryEvent.resourceChanges;
        }
    };

    public changes(): Changes {
        const { before, after, accepted, running, resources } = this;
        const drift = accepted ? remarksOnDrift(accepted.spec, { running }) : [];
        return { before, after, remarks: [...drift, ...this.remarks], resources };
    }

    /** Whether the change rules refuse the update. */
    public get refused(): boolean {
        return refusalOf(this.remarks) !== undefined;
    }

    /** The reason why the command failed, as far as the engine has reported one. */
    public failure(cause: unknown): unknown {
        return (
            refusalOf(this.remarks) ??
            (this.errors.length > 0 ? new UpdateFailedError(this.errors, { cause }) : cause)
        );
    }

    private begin(step: StepEventMetadata, planning: boolean): void {
        if (step.type === DATABASE) {
            this.compare(step);
        }
        // The program waits for members that are down, and then sees another state than this listener has.
        const isAcceptedLate = step.type === LOCATION && this.refused;
        if (isAcceptedLate) {
            this.remarks = remarksOn(this.change, { input: this.accepted!.input }).filter(
                ({ severity }) => severity !== "error",
            );
        }
        if (planning) {
            return;
        }
        if (isAcceptedLate || (step.type === DATABASE && step.op === "update" && !this.refused)) {
            const staying = new Set(this.after.map(({ name }) => name));
            this.before
                .filter(({ name }) => !staying.has(name))
                .forEach(({ name }) => this.enter(name, "leaving"));
        }
        this.enter(memberOf(step), BEGINNINGS[step.op]);
    }

    private end(step: StepEventMetadata): void {
        this.enter(memberOf(step), ENDS[step.op]);
    }

    private enter(member: string | undefined, stage: Stage | undefined): void {
        if (member !== undefined && stage !== undefined) {
            this.tell({ member, stage, text: `${member} is ${stage}` });
        }
    }

    private compare({ op, old, new: wanted }: StepEventMetadata): void {
        const [oldInputs, newInputs] = [known(old?.inputs), known(wanted?.inputs)];
        this.before = oldInputs ? membersOf(oldInputs) : [];
        this.after = newInputs ? membersOf(newInputs) : [];
        if (this.accepted && ["create", "update"].includes(op)) {
            this.change = { oldInputs, newInputs, oldOutputs: old?.outputs };
            this.remarks = remarksOn(this.change, {
                input: this.accepted.input,
                running: this.running,
            });
        }
    }

    private fail(text: string): void {
        // The CLI's last message, which contains no reason.
        if (!/^(preview|update|destroy) failed$/.test(text)) {
            this.errors.push(text);
        }
    }

    private say(text: string): void {
        const member = memberIn(text, [...this.after, ...this.before]);
        this.tell({ ...(member && { member: member.name }), text });
    }
}

/** The member whose StatefulSet a step changes. */
function memberOf({ type, old, new: wanted }: StepEventMetadata): string | undefined {
    const inputs = (wanted ?? old)?.inputs as
        { metadata?: { labels?: Record<string, string> } } | undefined;
    return type === "kubernetes:apps/v1:StatefulSet"
        ? inputs?.metadata?.labels?.[MEMBER_LABEL]
        : undefined;
}

/** Removes values that are known only during the update, because hooks do not get them either. */
const known = (inputs: unknown): unknown =>
    inputs === undefined
        ? undefined
        : JSON.parse(JSON.stringify(inputs), (_, value: unknown) =>
              value === runtime.unknownValue ? undefined : value,
          );
