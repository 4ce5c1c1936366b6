// The shared libraries that databases use, and those of them that an image lacks.

import type { Tools } from "../../../../pod/pod";

export const PROGRAM_SECONDS = 60;

/** pg_upgrade asks each database the same (src/bin/pg_upgrade/function.c). */
export const LIBRARIES = `SELECT DISTINCT library AS name FROM (
    SELECT probin FROM pg_proc WHERE oid >= 16384
    UNION ALL SELECT CASE name WHEN 'local_preload_libraries' THEN 'plugins/' ELSE '' END || trim(unnest(string_to_array(setting, ',')), ' "')
        FROM pg_settings WHERE name LIKE '%\\_preload\\_libraries' AND setting <> ''
) AS used (library) WHERE library <> ''`;

/** Prints each library that the image lacks. In an image that does not say where its libraries are, none is found. */
const FIND_MISSING = `[[ -d $0 ]] && own=$0 || own=$(pg_config --pkglibdir) || own=/nowhere
    for library; do
        file=\${library/#\\$libdir/$own}
        [[ $file == /* ]] || file=$own/$file
        [[ -e $file || -e $file.so ]] || echo "\${library##*/}"
    done`;

export async function missingLibraries(tools: Tools, major: string, used: readonly string[]) {
    const command = ["bash", "-c", FIND_MISSING, `/usr/lib/postgresql/${major}/lib`, ...used];
    return (await tools.run(command, { seconds: PROGRAM_SECONDS })).split("\n").filter(Boolean);
}
