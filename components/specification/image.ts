// Image references: the parts of `registry.example:5000/mirror/mysql:9.7.1@sha256:...`.

/** The parts of an image reference. */
export interface ImageReference {
    /** Last component of the path: `mysql`. */
    readonly repository: string;
    /** `9.7.1`; left out if the reference has no tag. */
    readonly tag?: string;
}

const COMPONENT = "[a-z0-9]+(?:(?:\\.|_|__|-+)[a-z0-9]+)*";
const HOST =
    "(?:[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?(?:\\.[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?)*)";
/** https://github.com/distribution/reference, `ReferenceRegexp`. */
const REFERENCE = new RegExp(
    `^(?<name>(?:(?:${HOST}|\\[[a-fA-F0-9:]+\\])(?::[0-9]{1,5})?/)?(?:${COMPONENT}/)*(?<repository>${COMPONENT}))` +
        `(?::(?<tag>[\\w][\\w.-]{0,127}))?(?:@[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,})?$`,
);
/** The grammar takes a digest without a name for the tag of an image named `sha256`. No node can pull it. */
const DIGEST_ALONE = /^sha256:[0-9a-f]{64}$/;
/** Longest name without tag and digest: `RepositoryNameTotalLengthMax` of the same source. */
const MAX_NAME_LENGTH = 255;
/** Longest reference that is parsed. A name with a tag and a SHA-256 digest has at most 456 characters. */
const MAX_LENGTH = 512;

/** Parses an image reference; `undefined` if the text is not one. */
export function readImage(image: string): ImageReference | undefined {
    const { name, repository, tag } =
        (image.length <= MAX_LENGTH &&
            !DIGEST_ALONE.test(image) &&
            REFERENCE.exec(image)?.groups) ||
        {};
    return name === undefined || repository === undefined || name.length > MAX_NAME_LENGTH
        ? undefined
        : { repository, ...(tag !== undefined && { tag }) };
}

/** The last component of an image's path, without registry, tag and digest: `mysql`. Another component means another vendor. */
export function repositoryOf(image: string): string {
    return readImage(image)?.repository ?? image;
}
