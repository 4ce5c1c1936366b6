// Names and strings in SQL. The vendor's client sends the statements (jobs/client.ts, backup/dumper.ts).

export const quoteName = (name: string): string => `"${name.replaceAll('"', '""')}"`;

export const quoteString = (text: string): string => `'${text.replaceAll("'", "''")}'`;
