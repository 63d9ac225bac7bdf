/** Of a controller: it decides on users and rules (`alterUsers`, `createAcls`, `deleteAcls`). */
export const SECURITY_FEATURE = "security";
/** Of a controller: it decides on quotas (`alterQuotas`). */
export const QUOTAS_FEATURE = "quotas";
/** Of a follower: it says whether it still follows (`check` on replication streams). */
export const LEADER_CHECK_FEATURE = "leader-check";
/** Of a controller: it decides on settings of groups (`alterConfigs`). */
export const GROUP_CONFIGS_FEATURE = "group-configs";
/** Of both sides of a control stream: rows come in pieces, and a returning broker gets only what has changed. */
export const PIECES_FEATURE = "pieces";
/** The process supports reports of damaged replicas (`replicaDamage`) and log conflicts. */
export const DAMAGE_FEATURE = "damage";
/** Of a controller: it records cluster events. Of a broker: it keeps them (`clusterEvent`). */
export const EVENTS_FEATURE = "events";
/** The process supports tiered storage: a `TieringReport` on control streams, and its frames on replication streams. */
export const TIERING_FEATURE = "tiering";
/** Of a follower: it syncs its log on request (`sync` on replication streams). */
export const SYNC_FEATURE = "sync";
/** Of a controller: it reads `IsrProposal.compared` and `LogTail.isUnreadable`, and clears `awaitsSync`. */
export const COMPARISON_FEATURE = "comparison";
/** Of a broker: it responds to `queryLoad`. Of a controller: it responds to a `BalancingRequest`. */
export const LOAD_FEATURE = "load";
/** Of a controller: it stores the throttle of `alterReassignments` with each reassignment. */
export const MOVE_THROTTLE_FEATURE = "move-throttle";
/** Of a controller: it decides on mirrored topics (`alterMirror`). */
export const MIRRORING_FEATURE = "mirroring";
/** Of a controller: it supports `mirrorReports` and `annotateMirrors`. */
export const MIRROR_REPORTS_FEATURE = "mirror-reports";
/** Of a controller: it reads `SkipRequest.declaredLost`, and enforces and clears `PartitionRow.declaredLost`. */
export const DECLARED_LOST_FEATURE = "declared-lost";
/** Of a controller: it decides on `demoteBroker`. */
export const DEMOTION_FEATURE = "demotion";

/**
 * The kinds of messages and frames that this process understands beyond those of the first release. A process of the
 * first release would close a session that has one. So both sides state their features in a header when a stream is
 * opened, and use only those that the other one has (`ByteStream.features`). A new field needs no feature:
 * docs/adr/0021.
 */
export const FEATURES: readonly string[] = [
  SECURITY_FEATURE,
  QUOTAS_FEATURE,
  GROUP_CONFIGS_FEATURE,
  LEADER_CHECK_FEATURE,
  PIECES_FEATURE,
  DAMAGE_FEATURE,
  EVENTS_FEATURE,
  TIERING_FEATURE,
  SYNC_FEATURE,
  COMPARISON_FEATURE,
  LOAD_FEATURE,
  MOVE_THROTTLE_FEATURE,
  MIRRORING_FEATURE,
  MIRROR_REPORTS_FEATURE,
  DECLARED_LOST_FEATURE,
  DEMOTION_FEATURE,
];

/** Its value has the names, with spaces between them. Processes without features leave it out. */
export const FEATURES_HEADER = "tidemark-features";

export const NO_FEATURES: ReadonlySet<string> = new Set();

/** The features that a header's value names. */
export const featuresIn = (value: string | undefined): ReadonlySet<string> =>
  value === undefined ? NO_FEATURES : new Set(value.split(" ").filter((name) => name !== ""));
