// What the steps with faults must know about an engine. subjects.ts has the engines.
import type { Namespace } from "./kubernetes.js";
import type { Subject } from "./subject.js";

export interface FaultSubject extends Subject {
    readonly leader: NonNullable<Subject["leader"]>;
    /** Name of the database's processes, which the tests freeze. */
    readonly process: string;
    /** Whether the database reports that every member has joined. */
    readonly allIn: (namespace: Namespace, members: number) => Promise<boolean>;
}
