// Its own file, because the backup program needs it too, and must not bundle the engine's definition.

/** The settings that cannot change after a server was initialised, with their defaults. */
export const PERMANENT = { lower_case_table_names: "0" } as const;
