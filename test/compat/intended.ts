import type { Intended } from "./surface.ts";

/**
 * Changes of what was released that were meant. `name` and `what` are the line that `make compat` prints, cut after the
 * name; `reason` says why the change benefits users of the old behaviour. An outdated entry also fails.
 */
export const intended: readonly Intended[] = [
  ...["broker config log.flush.interval.messages", "topic config flush.messages"].map((key) => ({
    name: `${key} default`,
    what: "was 9223372036854775807, is 1",
    reason: "A power loss on all replicas lost acknowledged records.",
  })),
  {
    name: ".Values.clusterSecurity default",
    what: 'was "Open", is "Secure"',
    reason: "Every pod of every namespace could read and delete every topic of a new Cluster.",
  },
  {
    name: "broker config log.comparison.loss.timeout.ms default",
    what: "was 300000, is -1",
    reason: "The expired wait lost acknowledged records that an absent broker had on its disk.",
  },
];

/** A released behaviour that was a wrong result or is no longer supported, and that `make compat` cannot see. */
export interface Corrected {
  /** Its entry in CHANGELOG.md, which says what an affected user has to do. */
  readonly title: string;
  readonly reason: string;
  /** The test of the new behaviour. */
  readonly test: string;
}

export const corrected: readonly Corrected[] = [
  {
    title: "Every record is synced to disk before it is acknowledged",
    reason: "A power loss on all replicas lost acknowledged records.",
    test: "controller/machine/scenarios.test.ts",
  },
  {
    title: "A new Cluster on Kubernetes is `Secure`",
    reason: "Every pod of every namespace could read and delete every topic.",
    test: "operator/reconcilers/cluster/security/chosen-security.test.ts",
  },
  {
    title: "A new external listener without authentication needs `security: Open`",
    reason: "One line put an open cluster on a public load balancer.",
    test: "operator/reconcilers/cluster/security/exposure-hold.test.ts",
  },
  {
    title: "The HTTP API and the console admit only the listeners' sources",
    reason: "Pods that a listener's peers excluded read its records on these ports.",
    test: "test/e2e/kubernetes/reachable-records.test.ts",
  },
  {
    title: "A mirror adds no protected topic to a target that does not enforce ACLs",
    reason: "Anonymous clients could read the copy of a topic that had ACLs.",
    test: "test/e2e/mirror-open-target.test.ts",
  },
  {
    title: "New data directories and segments are closed to other users",
    reason: "Every user of the machine could read the records.",
    test: "test/e2e/file-modes.test.ts",
  },
  {
    title: "A token cannot name a user that has a password or a certificate",
    reason: "A person named like an application got its ACLs.",
    test: "broker/security/authentication.test.ts",
  },
  {
    title: "A tenant's `access` entry without `allow` grants only Read, Write and Describe on topics",
    reason: "A tenant could delete a topic that was shared with it.",
    test: "operator/reconcilers/user/user-plan.test.ts",
  },
  {
    title: "A tenant without `topicPrefixes` creates only topics under `NAMESPACE.` and `dlq.NAMESPACE.`",
    reason: "A tenant could claim any unused name, and read what others later wrote there.",
    test: "operator/reconcilers/user/topic-grants.test.ts",
  },
  {
    title: "A tenant's limits also apply to its Kafka clients",
    reason: "One Create ACL voided the partition limit.",
    test: "controller/machine/tenant-checks.test.ts",
  },
  {
    title: "The Deny ACLs of a tenant's User always apply",
    reason: "A User got access that its own Deny excluded.",
    test: "operator/reconcilers/user/user-plan.test.ts",
  },
  {
    title: "A tenant's new User cannot take a name inside a listener's `prefix`",
    reason: "A tenant could lock out a person who authenticates with a token.",
    test: "operator/reconcilers/user/user-plan.test.ts",
  },
  {
    title: "The npm package and a clone need Node 26 or later",
    reason: "Older versions ran brokers without sendfile and syncfs, or downloaded another Node at run time.",
    test: "package/check.ts",
  },
  {
    title: "After a power loss, an unsynced partition waits for all its replicas without a limit",
    reason: "The expired wait lost acknowledged records that an absent broker had on its disk.",
    test: "controller/recovery/log-comparison.test.ts",
  },
  {
    title: "While any user topic is synced, so are offsets, transaction state and share state",
    reason: "A power loss reverted the acknowledged offsets of a synced topic.",
    test: "controller/machine/syncing/state-topics.test.ts",
  },
  {
    title: "The topic of a deleted Topic is deleted after 24 hours",
    reason: "One kubectl delete or GitOps prune destroyed the records within seconds.",
    test: "operator/reconcilers/topic/deletion-delay.test.ts",
  },
  {
    title: "`TidemarkTopicDeletionPending` fires for each topic that has records",
    reason: "With a delay by default, every intended deletion would have raised a warning.",
    test: "tools/rules/topic-deletion-cases.ts",
  },
  {
    title: "A Topic that takes over a topic keeps the omitted settings that protect records",
    reason: "The default retention deleted the records of an adopted topic.",
    test: "operator/reconcilers/topic/kept-config.test.ts",
  },
  {
    title: "A new Cluster waits if its store has a backup of its name",
    reason: "Clients wrote to an empty or outdated cluster before anyone noticed the backup.",
    test: "controller/backup/backup-check.test.ts",
  },
  {
    title: "`tidemark up` without `-f` keeps the last Cluster's settings",
    reason: "The default retention deleted records that the Cluster's file had retained.",
    test: "cli/up/local-settings.test.ts",
  },
  {
    title: "A re-created container keeps omitted `KAFKA_*` variables that protect records",
    reason: "The default retention deleted records that the variable had retained.",
    test: "cli/up/kept-variables.test.ts",
  },
  {
    title: "`configs set` and `configs unset` ask before a change that can delete records",
    reason: "A mistyped value deleted records within five minutes.",
    test: "test/e2e/config-confirmation.test.ts",
  },
  {
    title: "`max.compaction.lag.ms` closes a compacted topic's active segment",
    reason: "An erased value stayed readable until segment.ms had passed and another record arrived.",
    test: "broker/storage/compaction/compaction-lag.test.ts",
  },
  {
    title: "Timestamp limits apply to each record of a compressed batch",
    reason: "Compression bypassed the limit.",
    test: "broker/handlers/records/00-produce.test.ts",
  },
  {
    title: "An HTTP read with `group=` must choose what it commits",
    reason: "The group of a reader that failed skipped the records that it had not read.",
    test: "broker/http/api/http-api.test.ts",
  },
  {
    title: "An event stream with `group=` commits only confirmed events",
    reason: "The group of a reader that failed skipped the events in its connection's buffers.",
    test: "broker/http/api/http-api.test.ts",
  },
  {
    title: "HTTP reads add `key_base64` and `value_base64` to JSON that would be stored as other bytes",
    reason: "A pipe from one topic to another changed keys, and turned the value null into a tombstone.",
    test: "broker/http/api/round-trip.test.ts",
  },
  {
    title: "`consume --group` commits nothing once its output is closed",
    reason: "The group skipped the records that were still in the pipe.",
    test: "cli/consume/closed-output.test.ts",
  },
  {
    title: "A share group's last attempts take one poll each",
    reason: "A poison record caused healthy records to be archived.",
    test: "broker/handlers/share-groups/share-last-attempts.test.ts",
  },
  {
    title: "Dead letters have their record's headers",
    reason: "A dead letter lost the header with its schema id, and could not be decoded.",
    test: "broker/dead-letters/dead-letter-writer.test.ts",
  },
  {
    title: "`records copy` does not replay a dead letter that has lost its contents",
    reason: "The source topic got an empty record in place of the original.",
    test: "cli/records/copy.test.ts",
  },
  {
    title: "Lag ends at a partition's last record",
    reason: "A group that had caught up showed a lag, and the metric hid a group that waited for a transaction.",
    test: "test/console/lag.test.ts",
  },
  {
    title: "A mirror copies `flush.messages=1`",
    reason: "A promoted copy of a synced topic acknowledged records before it had synced them.",
    test: "controller/mirroring.test.ts",
  },
  {
    title: "`mirror wait-group` and `mirror verify` compare the configs of share groups",
    reason: "A moved group archived records without dead letters, skipped records or read aborted ones.",
    test: "test/e2e/mirror-group-configs.test.ts",
  },
  {
    title: "A change of a decimal's scale or of a time unit is incompatible",
    reason: "After a change of scale, Java read 9.99 as 0.0999.",
    test: "broker/registry/units.test.ts",
  },
  {
    title: "A Protobuf change that loses values is incompatible",
    reason: "Readers silently truncated numbers, or kept only the last of several values.",
    test: "common/schemas/protobuf/compatibility.test.ts",
  },
  {
    title: "`schemas register` and `schemas check` reject a file that is not a schema",
    reason: "Such a file was registered as a schema that accepts everything.",
    test: "cli/schemas/schema-file.test.ts",
  },
  {
    title: "A quoted decimal is an amount",
    reason: "Following the error's advice stored another amount.",
    test: "client/schemas/encoding/schema-encoder.test.ts",
  },
  {
    title: "In filters, `/` on a JSON number keeps the fraction",
    reason: "A filter missed records whose numbers were whole.",
    test: "client/filters/filters.test.ts",
  },
];
