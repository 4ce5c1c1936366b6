// CLONE refuses a recipient whose character sets differ from the donor's (error 3868), although the copy does not depend on them.

import { type ClientSql, quoteString } from "../sql";
import { QUERY_SECONDS } from "./servers";

/** The collation also sets `character_set_server`. */
const COMPARED = ["collation_server", "character_set_filesystem"];

export async function takeCharacterSets(recipient: ClientSql, donor: ClientSql): Promise<void> {
    const query = `SELECT ${COMPARED.map((name) => `@@global.${name}`).join()}`;
    const [values] = await donor(query, QUERY_SECONDS);
    const changes = COMPARED.map((name, at) => `GLOBAL ${name} = ${quoteString(values![at]!)}`);
    await recipient(`SET ${changes.join()}`);
}
