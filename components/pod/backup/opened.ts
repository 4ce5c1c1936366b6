// A server that the backup program has started on restored or copied data.

/** A private server on restored data. It listens to no network. */
export interface Opened {
    /** Checks all tables with the engine's own tool, and throws if one is damaged. It may roll back prepared transactions. */
    readonly check: () => Promise<void>;
    /** Resolves to a sentence for each part of the data that will surprise people after a restore. */
    readonly notes: () => Promise<string[]>;
    /** Runs a query by the application's own login, and resolves to its first value; empty without a row. The data is of no use after it. */
    readonly query: (text: string) => Promise<string>;
    /** Makes the data that of a new cluster: it gets the cluster's passwords, and forgets the members and sources of the old one. */
    readonly renew: (passwordOf: (account: string) => string) => Promise<void>;
    /** Stops the server cleanly. */
    readonly stop: () => Promise<void>;
}
