// Gives each message its remedy: that of remedies.yaml, or its own, or the one that all messages of its kind share.
import { parse } from "yaml";
import { hasInstruction } from "./instruction.js";
import type { Kind, Message } from "./messages.js";
import { PLACEHOLDER } from "./wording.js";

/** An entry of remedies.yaml, which explains the fields. */
interface Given {
    readonly remedy?: string;
    readonly kind?: Kind;
    readonly for: readonly string[];
}

export interface Entry extends Message {
    /** Markdown. Left out if the message has no remedy, which is a mistake. */
    readonly advice: string | undefined;
}

/** In the order of the page. */
export const SHARED = {
    problem: "Do what the message says.",
    wait:
        "A job or an agent waits until this has passed, and a short wait is normal. If it lasts, or the job gives up, follow `quorum status`, " +
        "and correct the cause that the log quotes. Then run `pulumi up` again.",
    announcement:
        "Preview announces what the update will do. If you do not want that, take the change of the configuration back before `pulumi up`.",
    progress: "Nothing, unless the line says so. These lines report steps and states.",
    part: "These words are parts of longer messages. Search for other words of your message.",
} as const;

const KEY_WORDS = 10;

/** The first words of a message, with … for each value. So remedies.yaml does not depend on the names of files or variables. */
export const keyOf = ({ text }: Pick<Message, "text">): string =>
    text.replace(PLACEHOLDER, "…").split(" ").slice(0, KEY_WORDS).join(" ");

export function entriesOf(
    messages: readonly Message[],
    remediesYaml: string,
): { entries: Entry[]; unusedKeys: string[] } {
    const listed = (parse(remediesYaml) as Given[]).flatMap((each) =>
        each.for.map((key) => [key, each] as const),
    );
    const given = new Map(listed);
    const keys = new Set(messages.map(keyOf));
    const entries = messages.flatMap((message) => {
        const { kind = message.kind, remedy } = given.get(keyOf(message)) ?? {};
        if (kind === "none") return [];
        const lacksOne = kind === "problem" && !message.remedy && !hasInstruction(message.text);
        return [{ ...message, kind, advice: remedy ?? (lacksOne ? undefined : SHARED[kind]) }];
    });
    const unused = listed.filter(([key, each]) => !keys.has(key) || given.get(key) !== each);
    return { entries, unusedKeys: unused.map(([key]) => key) };
}
