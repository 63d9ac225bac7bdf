/** A controller obeys `SourceTopic.isSynced`. Release 0.7.0 lacks this feature. */
export const MIRRORED_SYNC_FEATURE = "mirrored-sync";

/** A controller accepts a `LossReport`. Release 0.7.0 lacks this feature. */
export const LOSS_REPORT_FEATURE = "loss-report";

/**
 * The optional kinds of messages and frames that this process understands. Both sides state their features in a header
 * when a stream is opened (`ByteStream.features`, docs/adr/0021). Every supported release has those up to `demotion`,
 * but 0.7.0 uses only those that its peer states, so none may be removed.
 */
export const FEATURES: readonly string[] = [
  "security",
  "quotas",
  "group-configs",
  "leader-check",
  "pieces",
  "damage",
  "events",
  "tiering",
  "sync",
  "comparison",
  "load",
  "move-throttle",
  "mirroring",
  "mirror-reports",
  "declared-lost",
  "demotion",
  MIRRORED_SYNC_FEATURE,
  LOSS_REPORT_FEATURE,
];

/** Its value has the names, with spaces between them. Processes without features leave it out. */
export const FEATURES_HEADER = "tidemark-features";

export const NO_FEATURES: ReadonlySet<string> = new Set();

/** The features that a header's value names. */
export const featuresIn = (value: string | undefined): ReadonlySet<string> =>
  value === undefined ? NO_FEATURES : new Set(value.split(" ").filter((name) => name !== ""));
