// Imitates an archive of format 1. test/servers/backup/releases.test.ts has one that the real release has written.

/** The path and the content that an object of today has in format 1; `undefined` if that format lacks it. */
export function inFormat1(path: string, content?: Buffer) {
    if (path.startsWith("index/")) return undefined;
    if (!content || !path.endsWith(".json"))
        return [path.replace(/-\d+-(\w{8})\w+\.gz$/, "-$1.gz"), content] as const;
    const manifest = JSON.parse(content.toString()) as Record<string, unknown>;
    const { engine, version, database, settings, time, size, bytes, sha256, log } = manifest;
    const older = {
        engine,
        version,
        database,
        permanent: settings,
        time,
        size,
        bytes,
        sha256,
        log,
    };
    return [path, Buffer.from(JSON.stringify(older))] as const;
}
