// The settings of MySQL's server that quorum:settings accepts. The server has more than 700, and some of them can lose acknowledged rows.
// So a setting is accepted when it is known to be harmless. Others need an entry in `allowChanges`, and some are always refused.

import { unknownSetting } from "../../specification/allowances";
import { nearest } from "../../specification/nearest";

const words = (text: string): string[] => text.split(/\s+/).filter((word) => word !== "");

/**
 * Settings that are harmless with every value: members go on replicating and hold the same rows, Quorum's own sessions work
 * (pod/connection.ts), and no data on disk is at risk. A value can still be too large for a member's memory, or too small for its clients.
 * From https://dev.mysql.com/doc/refman/9.7/en/server-system-variable-reference.html
 */
const HARMLESS = {
    connections: `back_log connect_timeout connection_memory_limit global_connection_memory_limit
        global_connection_memory_tracking init_connect interactive_timeout max_connect_errors
        max_user_connections net_read_timeout net_write_timeout open_files_limit replica_net_timeout tls_version wait_timeout`,
    accounts: `activate_all_roles_on_login default_password_lifetime disconnect_on_expired_password local_infile
        mandatory_roles password_history password_require_current password_reuse_interval`,
    sessions: `character_set_server collation_server cte_max_recursion_depth div_precision_increment
        event_scheduler explicit_defaults_for_timestamp group_concat_max_len innodb_lock_wait_timeout
        innodb_rollback_on_timeout lc_messages lc_time_names lock_wait_timeout log_bin_trust_function_creators
        max_execution_time max_join_size max_sp_recursion_depth session_track_gtids sql_generate_invisible_primary_key
        sql_require_primary_key transaction_isolation`,
    logs: `innodb_print_all_deadlocks innodb_status_output innodb_status_output_locks log_error_suppression_list
        log_error_verbosity log_output log_queries_not_using_indexes log_slow_admin_statements log_slow_extra
        log_slow_replica_statements log_throttle_queries_not_using_indexes log_timestamps long_query_time
        min_examined_row_limit slow_launch_time slow_query_log`,
    binaryLog: `binlog_cache_size binlog_expire_logs_seconds binlog_group_commit_sync_delay
        binlog_group_commit_sync_no_delay_count binlog_row_image binlog_row_metadata binlog_rows_query_log_events
        binlog_transaction_compression binlog_transaction_compression_level_zstd replica_parallel_workers`,
    buffers: `bulk_insert_buffer_size join_buffer_size max_heap_table_size max_prepared_stmt_count read_buffer_size
        read_rnd_buffer_size sort_buffer_size stored_program_cache table_definition_cache table_open_cache
        table_open_cache_instances thread_cache_size`,
    optimizer: `eq_range_index_dive_limit max_seeks_for_key optimizer_prune_level optimizer_search_depth optimizer_switch
        range_optimizer_max_mem_size`,
    search: "ft_max_word_len ft_min_word_len innodb_ft_max_token_size innodb_ft_min_token_size ngram_token_size",
    innodb: `innodb_adaptive_flushing innodb_adaptive_flushing_lwm innodb_adaptive_hash_index innodb_autoinc_lock_mode
        innodb_buffer_pool_dump_at_shutdown innodb_buffer_pool_dump_pct innodb_buffer_pool_load_at_startup
        innodb_file_per_table innodb_flush_neighbors innodb_flush_sync innodb_io_capacity innodb_io_capacity_max
        innodb_lru_scan_depth innodb_max_dirty_pages_pct innodb_max_dirty_pages_pct_lwm innodb_monitor_enable
        innodb_old_blocks_pct innodb_old_blocks_time innodb_online_alter_log_max_size innodb_open_files innodb_page_cleaners
        innodb_parallel_read_threads innodb_purge_threads innodb_random_read_ahead innodb_read_ahead_threshold
        innodb_read_io_threads innodb_redo_log_capacity innodb_spin_wait_delay innodb_stats_auto_recalc
        innodb_stats_on_metadata innodb_stats_persistent innodb_stats_persistent_sample_pages
        innodb_stats_transient_sample_pages innodb_sync_spin_loops innodb_write_io_threads`,
};
const harmless = Object.values(HARMLESS).flatMap(words);

const isOn = (value: string) => /^(on|true|1)$/i.test(value);

/** True for an offset or a time zone's name. With other values the server does not start, and `--validate-config` does not check that. */
function isTimeZone(value: string): boolean {
    if (/^system$/i.test(value) || /^([+-](0?\d|1[0-3]):[0-5]\d|\+14:00)$/.test(value)) {
        return true;
    }
    try {
        return /^[a-z]/i.test(value) && Boolean(new Intl.DateTimeFormat("en", { timeZone: value }));
    } catch {
        return false;
    }
}

/** The least max_connections. With 1, members cannot join a group (seen on 9.7.4): up to 8 other members connect to each one. */
const LEAST_CONNECTIONS = 20;

/** Settings that are harmless with some values only. */
const BOUND: Readonly<Record<string, readonly [taken: (value: string) => boolean, why: string]>> = {
    binlog_format: [
        (value) => /^row$/i.test(value),
        "must be ROW: a group accepts nothing else, and with other formats members can end up with different rows",
    ],
    default_storage_engine: [
        (value) => /^innodb$/i.test(value),
        "must be InnoDB: a copy of a member has no other tables",
    ],
    default_time_zone: [
        isTimeZone,
        "is no time zone, and no member would start with it: write an offset such as +02:00, or a name such as Europe/Berlin",
    ],
    disabled_storage_engines: [
        (value) => !/innodb/i.test(value),
        "must not have InnoDB: no table could be created, and the cluster could not be formed",
    ],
    innodb_doublewrite: [
        isOn,
        "must be ON: a power cut would leave broken pages, and the member's data could not be read",
    ],
    lower_case_table_names: [
        (value) => /^[01]$/.test(value),
        "must be 0 (names of tables keep their case) or 1 (they become lower case): Linux supports no other value",
    ],
    max_connections: [
        (value) => Number(value) >= LEAST_CONNECTIONS,
        `must be at least ${LEAST_CONNECTIONS}: the members of a group connect to one another, and so do agents and jobs`,
    ],
    performance_schema: [
        isOn,
        "must be ON: it lists the members of the cluster, and without it no member can join",
    ],
    performance_schema_show_processlist: [
        (value) => /^(off|false|0)$/i.test(value),
        "must be OFF: the server would hide who runs an event, and the event of a removed user would go on",
    ],
    // With PAD_CHAR_TO_FULL_LENGTH the primary of a group does not find its entries in its own tables, and stays read-only (seen on 9.7.4).
    // A number can include this mode, too.
    sql_mode: [
        (value) => !/\bpa|\d/i.test(value),
        "must be names of modes without PAD_CHAR_TO_FULL_LENGTH: with that mode a group accepts no writes",
    ],
};

const ROWS =
    "makes members hold other rows than the primary, and missing rows are lost when another member leads. Remove it " +
    "(docs/engines/mysql.md, Settings)";
const BROKEN = "is for data that is lost already: members would go on with broken data. Remove it";

/** Settings that are always refused. A name that ends with * stands for all names with this beginning. */
const HARMFUL: readonly (readonly [names: string, why: string])[] = [
    [
        "binlog_do_db binlog_error_action binlog_ignore_db init_replica replica_exec_mode replica_skip_errors replicate_*",
        ROWS,
    ],
    ["innodb_force_* innodb_log_checksums innodb_read_only tc_heuristic_recover", BROKEN],
];

/** Settings that Quorum makes outside of its option files: when it creates or starts a server (pod/agent/start.ts). */
const OWN =
    words(`admin_* basedir character_sets_dir chroot clone clone_ssl_* clone_valid_donor_list daemonize early_plugin_load
    group_replication group_replication_communication_* group_replication_enforce_update_everywhere_checks
    group_replication_force_members group_replication_group_* group_replication_local_address group_replication_recovery_* init_file
    initialize* innodb_data_* innodb_log_group_home_dir innodb_page_size innodb_undo_directory lc_messages_dir log_bin_index log_error
    max_binlog_size offline_mode persisted_globals_load plugin_* port read_only relay_log_index report_*
    server_id ssl_* upgrade user`);
const QUORUMS =
    "is Quorum's to set: its guarantees, or the start of a member, depend on it. Remove it";

/** Prefixes that MySQL accepts before every name (https://dev.mysql.com/doc/refman/9.7/en/option-modifiers.html). */
const MODIFIER = /^(loose|skip|disable|enable|maximum)_/;
/** The current form of a name. MySQL also accepts older words in some names. */
export const nameOfToday = (name: string): string =>
    name.replace(/(?<=^|_)slave(?=_|$)/, "replica").replace(/(?<=^|_)master(?=_|$)/, "source");

/** True if `name` can stand for the listed name: MySQL's releases before 9.7 accept the beginning of a name for the whole name. */
const stands = (name: string) => (listed: string) =>
    listed.startsWith(name) || (listed.endsWith("*") && name.startsWith(listed.slice(0, -1)));

/** Why a setting is refused; `undefined` when it is accepted. `own`: the names in Quorum's option files. */
export function settingRefusal(
    written: string,
    value: string,
    { own, allowChanges }: { own: readonly string[]; allowChanges: readonly string[] },
): string | undefined {
    const name = nameOfToday(written);
    const bound = Object.hasOwn(BOUND, name) ? BOUND[name] : undefined;
    const isGiven = stands(name);
    if (/["\\]/.test(value)) {
        return "cannot be written into MySQL's option file: it has a quote or a backslash";
    }
    if (MODIFIER.test(written) && !own.includes(written)) {
        return "begins with a modifier, so MySQL reads it as another setting: write the name and value of that setting";
    }
    if (bound) {
        return bound[0](value) ? undefined : bound[1];
    }
    if (harmless.includes(name)) {
        return undefined;
    }
    const harmful = HARMFUL.find(([names]) => words(names).some(isGiven));
    if (harmful) {
        return harmful[1];
    }
    if ([...own, ...OWN, ...Object.keys(BOUND)].some(isGiven)) {
        return QUORUMS;
    }
    const near = nearest([...harmless, ...Object.keys(BOUND)], name);
    return unknownSetting(written, near, allowChanges);
}
