/** An error whose message is all that people need: what has failed, and what to do. The command prints it without a stack. */
export class Failure extends Error {}
