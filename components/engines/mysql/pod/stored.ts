// The settings that MySQL's stored data depends on, with their defaults. They have their own file, because the backup program needs them
// too, and must not bundle the engine's definition.

/** The settings that cannot change after a server was initialised. */
export const PERMANENT = { lower_case_table_names: "0" } as const;

/** The settings that decide which words a FULLTEXT index of InnoDB has. */
export const FULLTEXT = {
    innodb_ft_min_token_size: "3",
    innodb_ft_max_token_size: "84",
    innodb_ft_enable_stopword: "ON",
    innodb_ft_server_stopword_table: "",
    innodb_ft_user_stopword_table: "",
    ngram_token_size: "2",
} as const;

/**
 * The settings by which a server stores other data or other index entries for the same binary log. Those that the log has for each
 * statement are left out: sql_mode, time zone, character sets, explicit_defaults_for_timestamp, auto_increment_*. So are those that only
 * change files, such as innodb_file_per_table. From the variables of 9.7.4.
 */
export const STORED = {
    ...PERMANENT,
    ...FULLTEXT,
    // FULLTEXT indexes of MyISAM.
    ...{ ft_min_word_len: "4", ft_max_word_len: "84", ft_stopword_file: "(built-in)" },
    // A server computes the expressions of functional indexes again for each row of the log.
    ...{ div_precision_increment: "4", default_week_format: "0" },
    ...{ lc_time_names: "en_US", block_encryption_mode: "aes-128-ecb" },
    // The longest prefix of an index depends on the row format.
    innodb_default_row_format: "dynamic",
    // The rights that GRANT, REVOKE and CREATE PROCEDURE store.
    ...{ partial_revokes: "OFF", automatic_sp_privileges: "ON" },
} as const;
