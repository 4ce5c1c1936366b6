/**
 * # Library API
 *
 * The exports of `@quorum-db/quorum`, for Pulumi programs. docs/library.md shows how to use them, and docs/configuration.md describes each
 * key of a specification.
 *
 * @packageDocumentation
 */

export { findChanges, refusals } from "./rules/changes";
export { ChangeRefusedError, type Remark } from "./rules/remarks";
export type { Finding } from "./rules/rule";
export type { Binding, BindingOutputs } from "./objects/binding";
export { DatabaseCluster, type DatabaseClusterArgs } from "./database-cluster";
export type { AddonOutputs } from "./addons/outputs";
export type { MemberOutput } from "./objects/outputs";
export type { BackupOutput } from "./addons/backup";
export type { KineOutput } from "./addons/kine";
export type { MonitoringOutput } from "./addons/monitoring/monitoring";
export type { PoolerOutput } from "./addons/pooler";
export { existingPlatform, existingPlatforms } from "./platforms/existing";
export { readConfiguration, type Configuration } from "./platforms/configuration";
export { openPlatform } from "./platforms/open";
export type { Platform } from "./objects/platform";
export { SpecError, type Problem } from "./specification/problems";
export { MemberDisks, type MemberDisksArgs } from "./storage/member-disks";
export type { ClusterSpec, ClusterSpecInput, CompleteSpec, EngineName } from "./specification/spec";
export { planOf, type Member, type Plan } from "./plan/topology";
export { acceptSpec } from "./rules/accept";
export { inArguments, inConfiguration, type Wording } from "./specification/wording";
