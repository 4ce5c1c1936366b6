// What the real MongoDB prints, as sandbox/simulators/transcripts/mongodb has it.
import { transcript } from "../../../../sandbox/simulators/transcripts.js";

const read = (name: string): { head: string; body: string } => {
    const lines = transcript(`mongodb/${name}`).split("\n");
    return { head: lines.slice(0, 4).join("\n"), body: lines.slice(4).join("\n").trim() };
};

/** The document in a file. mongosh prints JavaScript with its own types. */
export function documentOf(name: string): unknown {
    const types = {
        ObjectId: String,
        ISODate: (text: string) => new Date(text),
        Timestamp: (parts: unknown) => parts,
        Long: Number,
        NumberLong: Number,
        BinData: (...parts: unknown[]) => parts,
        Binary: { createFromBase64: String },
    };
    const text = read(name)
        .body.replace(/^ *\.\.\.$/gm, "")
        .replace(/\n\w+\[\w+\]: .*$/s, "");
    // eslint-disable-next-line @typescript-eslint/no-implied-eval -- JavaScript is what mongosh prints
    const value = new Function(...Object.keys(types), `return (${text})`);
    return Reflect.apply(value, undefined, Object.values(types));
}

/** The driver's error for a server's answer. */
export const serverError = (code: number, message = "refused"): Error =>
    Object.assign(new Error(message), { name: "MongoServerError", code });

/** An error of the driver itself. */
export const driverError = (name = "MongoNetworkError", message = "no answer"): Error =>
    Object.assign(new Error(message), { name });

/** The error in a file, as the driver throws it. If its code was seen, it is in the file's first lines. */
export function errorOf(name: string): Error {
    const { head, body } = read(name);
    if (body.startsWith("{")) {
        const { code, errmsg } = documentOf(name) as { code: number; errmsg: string };
        return serverError(code, errmsg);
    }
    const [, type, message] = /^(\w+)(?:\[\w+\])?: (.*)$/s.exec(body)!;
    if (type !== "MongoServerError") return driverError(type, message);
    return serverError(Number(/code (\d+)/.exec(head)?.[1]), message);
}
