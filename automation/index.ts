/**
 * # Automation API
 *
 * The exports of `@quorum-db/quorum/automation`, for services. Each database is a Pulumi stack, and functions create, change and delete it.
 * docs/automation.md shows how to use them.
 *
 * @packageDocumentation
 */

export { check, deploy, destroy, plan, stacks, status, unlock } from "./database";
export type { Deployment, Options, Outputs, Plan, Request, Status } from "./database";
export { UpdateFailedError, type Changes, type Progress, type Stage } from "./events";
export { health, type Health } from "./health";
export { NoRehearsalError } from "./rehearsal/original";
export { rehearse } from "./rehearsal/rehearse";
export type { Proposal, RehearsalOptions, RehearsalResult } from "./rehearsal/rehearse";
/** @internal For the command `quorum rehearse`. */
export { requestOfStack } from "./configuration";
export type { Workspace } from "./stack";
export { ChangeRefusedError, type Remark } from "../components/rules/remarks";
export type { Finding } from "../components/rules/rule";
export { SpecError, type Problem } from "../components/specification/problems";
