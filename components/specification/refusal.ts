// The base class of all errors that the program throws on purpose.

import { RunError } from "@pulumi/pulumi";

/**
 * An error for the user. Pulumi prints its message and nothing else.
 *
 * The stack has no frames: they would name lines of Quorum, and the cause is in the configuration.
 */
export class Refusal extends RunError {
    public constructor(message: string) {
        super(message);
        this.name = new.target.name;
        this.stack = `${this.name}: ${message}`;
        // Pulumi puts "error serializing property" before the message, once for each resource that waits for the refused value.
        Object.defineProperty(this, "message", { get: () => message, set: () => undefined });
    }
}
