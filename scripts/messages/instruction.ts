// Whether a message says what to do. Quorum's messages say it in the imperative, as a command, or as what a value must be.

const VERBS =
    `add allow ask begin bring build call change check choose compare complete convert correct create delete drop end export find finish fix give go
    grant index install keep leave let log look lower make move name partition pass put raise read recreate refresh remove rename repair repeat
    reset restart restore revoke run save see set start stop take try turn update upgrade use validate wait write`.split(
        /\s+/,
    );

/** What stands before a clause. A comma alone does not count, because nouns of a list can look like verbs. */
const CLAUSE = String.raw`(^|[.:;] |\(|, (or|and|so|then) |\b(otherwise|first|only) |\b(if|to|when|after|before) [^.]*, )\[*`;

const INSTRUCTIONS = [
    new RegExp(String.raw`(${CLAUSE}| / )(${VERBS.join("|")}) (?!of |is |has |failed|error)`, "i"),
    /\bmust (be|not|have|name|begin|end|hold|run|stay|allow)\b|[Dd]id you mean/,
    /(,|\bTo [^.]*) (set|use) (quorum:|dynamic)|, (name the|check whether) /,
    /\bpulumi (up|config)\b(?! has failed)|\bnpm install |\bkubectl |\bquorum (status|logs|backup|restart|rehearse) ‹|allowChanges \[/,
    /[:,] (ALTER|GRANT|REINDEX|grant) /,
];

export const hasInstruction = (text: string): boolean =>
    INSTRUCTIONS.some((pattern) => pattern.test(text));
