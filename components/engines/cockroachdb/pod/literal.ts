// Text as a value in SQL.

export const literal = (value: string): string => `'${value.replaceAll("'", "''")}'`;
