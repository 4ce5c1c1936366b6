// The log of a private server: one JSON object in each line. Lines quote people's data, so only their own fields are trusted.

import { closeSync, existsSync, fstatSync, readSync, rmSync } from "node:fs";
import { openShared } from "../../../../pod/shared-files";
import { MIB } from "../../../../specification/quantity";

interface Line {
    /** The severity. */
    readonly s: string;
    readonly msg: string;
    readonly attr?: { readonly exitCode?: number };
}

/** The number of errors that are kept, and of their characters. An error may quote a whole document. */
const KEPT = { errors: 2, characters: 400 };

export class ServerLog {
    private readonly messages = new Set<string>();
    private readonly firstErrors: string[] = [];
    private exitCode: number | undefined;
    private offset = 0;
    private unended = "";

    /** Deletes the log of the previous server. */
    public constructor(public readonly path: string) {
        rmSync(path, { force: true });
    }

    public has(message: string): boolean {
        return this.read().messages.has(message);
    }

    public get errors(): string {
        return this.read().firstErrors.join(" ");
    }

    public get hasCleanEnd(): boolean {
        return this.read().exitCode === 0;
    }

    /** Reads the lines that are new. */
    private read(): this {
        if (!existsSync(this.path)) return this;
        const file = openShared(this.path);
        try {
            for (const { size } = fstatSync(file); this.offset < size;) {
                const chunk = Buffer.alloc(Math.min(MIB, size - this.offset));
                readSync(file, chunk, { position: this.offset });
                this.offset += chunk.length;
                const lines = (this.unended + chunk.toString()).split("\n");
                this.unended = lines.pop()!;
                for (const line of lines) this.note(line);
            }
        } finally {
            closeSync(file);
        }
        return this;
    }

    private note(text: string): void {
        let line: Line;
        try {
            line = JSON.parse(text) as Line;
        } catch {
            // A server that crashes also writes plain text.
            return;
        }
        const { s, msg, attr } = line;
        this.messages.add(msg);
        if (msg === "Shutting down") this.exitCode = attr?.exitCode;
        if (["E", "F"].includes(s) && this.firstErrors.length < KEPT.errors)
            this.firstErrors.push(`${msg} ${JSON.stringify(attr ?? {})}`.slice(0, KEPT.characters));
    }
}
