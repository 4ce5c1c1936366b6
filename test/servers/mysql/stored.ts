// Tables that MySQL's private servers and its applier have got wrong, in restores and in migrations.

/** Settings that decide which words an index has. */
export const SEARCH = {
    innodb_ft_min_token_size: "2",
    ngram_token_size: "1",
    innodb_ft_enable_stopword: "OFF",
};
/** Settings without which a server refuses some of {@link TABLES}. */
export const LENIENT = { innodb_strict_mode: "OFF", restrict_fk_on_non_standard_key: "OFF" };

export const optionsOf = (settings: Readonly<Record<string, string>>): string[] =>
    Object.entries(settings).map(([name, value]) => `--${name}=${value}`);

export const TABLES = `CREATE TABLE words (id INT PRIMARY KEY, t TEXT, FULLTEXT (t)); INSERT INTO words VALUES (1, 'about a tv');
    CREATE TABLE grams (id INT PRIMARY KEY, t TEXT, FULLTEXT (t) WITH PARSER ngram); INSERT INTO grams VALUES (1, '数据库');
    CREATE TABLE wide (id INT PRIMARY KEY, ${Array.from({ length: 220 }, (_, at) => `c${at} TEXT`).join()});
    CREATE TABLE parent (id INT PRIMARY KEY, code INT, KEY (code));
    CREATE TABLE child (id INT PRIMARY KEY, code INT, FOREIGN KEY (code) REFERENCES parent (code))`;
export const found = (table: string, word: string) =>
    `(SELECT COUNT(*) FROM ${table} WHERE MATCH (t) AGAINST ('${word}' IN BOOLEAN MODE))`;
export const SEARCHES = `SELECT ${found("words", "tv")}, ${found("words", "about")}, ${found("grams", "数据")}`;

export const ORDERS = `CREATE TABLE orders (id INT PRIMARY KEY); INSERT INTO orders VALUES (1), (2), (3);
    CREATE TABLE items (id INT PRIMARY KEY, o INT, FOREIGN KEY (o) REFERENCES orders (id) ON DELETE CASCADE);
    INSERT INTO items VALUES (1, 1), (2, 1), (3, 2), (4, 3)`;
/** MySQL's applier stops at each. */
export const DELETIONS = [1, 2]
    .map((id) => `DELETE o, i FROM orders o LEFT JOIN items i ON i.o = o.id WHERE o.id = ${id}`)
    .join(";");
