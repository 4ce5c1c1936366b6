// Rules for the add-on `kine`.

import { readImage } from "../../specification/image";
import { at } from "../../specification/input";
import { KINE_IMAGE } from "../../specification/keys/kine";
import type { Problem } from "../../specification/problems";
import { type CompleteSpec, ENGINE_NAMES } from "../../specification/spec";
import { KINE_DATABASE } from "../../pod/plans";
import { engineOf } from "../../engines";
import type { Engine, KinePart } from "../../engines/engine";
import type { AddOn } from "./addon";
import { announced, type RulesOf } from "../rule";

function problems(input: unknown, isNamed: boolean): Problem[] {
    const [part, database] = [at(input, ["kine"]), at(input, ["database"])];
    if (isNamed) {
        const reason = "is the name of Kine's own database and user: choose another";
        return database === KINE_DATABASE ? [{ path: "database", value: database, reason }] : [];
    }
    const reason =
        'belongs to the add-on kine: add it (quorum:addons ["kine"]), or remove this key';
    return part === undefined ? [] : [{ path: "kine", value: part, reason }];
}

function engineProblems(spec: CompleteSpec, engine: Engine): Problem[] {
    if (engine.kine) {
        return [...engine.kine.validate(spec), ...imageProblems(spec, engine.kine)];
    }
    const able = ENGINE_NAMES.filter((name) => engineOf(name).kine);
    const reason = `${engine.title} cannot carry Kine, which needs ${able.join(" or ")}: remove the add-on`;
    return [{ path: `addons.${spec.addons.indexOf("kine")}`, value: "kine", reason }];
}

/** `0.18.0` for the tag `v0.18.0-arm64`. */
const releaseOf = (tag: string): string => tag.replaceAll(/^v|-.*/g, "");
const TESTED = releaseOf(readImage(KINE_IMAGE)!.tag!);

/** Checks an image by its name, because its content is unknown here. */
function imageProblems({ kine }: CompleteSpec, { plainRefusal }: KinePart): Problem[] {
    const value = kine!.image;
    const { repository = "", tag = "" } = readImage(value) ?? {};
    // Mirrors have names such as `mirrored-kine`.
    const isPlain = /(^|[-_])kine$/.test(repository);
    // A build of one's own, such as `kine-yugabytedb`, may have any tag.
    const namesRelease = isPlain
        ? tag !== "" || !value.includes("@")
        : repository.includes("kine") && /^v?0\.\d+\.\d/.test(tag);
    const ofRelease = `must be Kine ${TESTED}, because some other releases lose objects (docs/kine.md). Set it to ${KINE_IMAGE}, or to your mirror or build of that release. To take another one at your own risk, give its digest and no tag: rancher/kine@sha256:DIGEST`;
    const isOther = namesRelease && releaseOf(tag) !== TESTED;
    const reason = (isPlain ? plainRefusal : undefined) ?? (isOther ? ofRelease : undefined);
    return reason ? [{ path: "kine.image", value, reason }] : [];
}

const restarting = (key: "kine.image" | "kine.memoryLimit") =>
    announced(key, (old, wanted) =>
        old.kine && wanted.kine ? "Kine's instances are restarted one after the other." : undefined,
    );

/** The change rules of the add-on's keys. */
const changes: RulesOf<"kine.image" | "kine.memoryLimit" | "kine.replicas"> = {
    "kine.image": ["restarts Kine's instances one by one", restarting("kine.image")],
    "kine.memoryLimit": ["restarts Kine's instances one by one", restarting("kine.memoryLimit")],
    "kine.replicas": ["adds and removes instances"],
};

/** The add-on `kine`. */
export const kine = {
    problems,
    engineProblems,
    changes,
    removal:
        "Kine is removed with its certificates: EVERY CONTROL PLANE THAT USES IT STOPS. Its database stays, and " +
        "its user kine is locked. If Kine is added again, control planes need new certificates.",
} satisfies AddOn & { changes: unknown };
