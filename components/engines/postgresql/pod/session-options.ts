// The settings with which Quorum opens every privileged session of PostgreSQL.
//
// The owner of a database chooses the defaults of all sessions in it, also of a superuser's (ALTER DATABASE ... SET). Start-up options take
// precedence, and hold from before the first statement. They do not make the owner's tables safe to read: views, policies and index
// expressions are the owner's code, and the planner may run it for any SELECT. So these sessions read only the catalogue.

const SETTINGS = [
    // Whose code a name leads to, and with whose rights it runs. With `row_security=off` a query fails where it would run a policy.
    "search_path=pg_catalog,pg_temp role=none row_security=off",
    // Whether a session can begin: a library that is missing ends it.
    "local_preload_libraries=",
    // How a statement is read.
    "client_encoding=UTF8 standard_conforming_strings=on array_nulls=on transform_null_equals=off",
    // How an answer is written.
    "DateStyle=ISO,MDY IntervalStyle=postgres TimeZone=UTC extra_float_digits=1 bytea_output=hex quote_all_identifiers=off",
    "client_min_messages=warning",
    // Whether a statement can end, and what a commit means.
    "statement_timeout=0 lock_timeout=0 transaction_timeout=0 idle_in_transaction_session_timeout=0 idle_session_timeout=0",
    "default_transaction_read_only=off default_transaction_isolation=read\\ committed synchronous_commit=on",
];

/** The value of libpq's `options`, or of PGOPTIONS. For PostgreSQL 17 or newer: older servers have no `transaction_timeout`. */
export const SESSION_OPTIONS = SETTINGS.join(" ").replace(/\w+=/g, "-c $&");

/** The same for the superuser in an owner's database. An event trigger may call the owner's code, and only the superuser can prevent that. */
export const SUPERUSER_OPTIONS = `${SESSION_OPTIONS} -c event_triggers=off`;

/** The same for a session that must see the server's own values of two settings. A start-up option hides such a value. */
export const DEFAULT_ACCESS_OPTIONS = SESSION_OPTIONS.replaceAll(
    / -c (default_transaction_read_only|synchronous_commit)=\w+/g,
    "",
);
