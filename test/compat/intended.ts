import type { Intended } from "./surface.ts";

/**
 * Changes of what was released that were meant. `name` and `what` are the line that `make compat` prints, cut after the
 * name; `reason` says why the change benefits users of the old behaviour. An outdated entry also fails.
 */
export const intended: readonly Intended[] = [
  {
    name: "package type TestCluster.brokers",
    what: "was : readonly string[], is : string[]",
    reason: "KafkaJS requires a mutable array. Code that reads the addresses compiles as before.",
  },
  {
    name: ".Values.resources.limits.memory default",
    what: 'was "160Mi", is "320Mi"',
    reason: "With 160Mi the operator ended at about 10,000 partitions, and every Cluster's controller with it.",
  },
  {
    name: ".Values.resources.requests.cpu default",
    what: 'was "50m", is "250m"',
    reason: "With 50m the operator got too little CPU time on a busy node to renew its Lease and answer its probes.",
  },
  {
    name: ".Values.monitoring.prometheusRule.runbooks default",
    what: 'was "https://github.com/tidemark/tidemark/blob/main/docs/runbooks", is ""',
    reason: "Nothing is at that address: the links of alerts led nowhere. They name the runbook's file instead.",
  },
  {
    name: ".Values.monitoring.prometheusRule.runbooks",
    what: "now demands ^(https?://.*[^/])?$",
    reason: "It takes every address that it took, and none, too.",
  },
  ...["name", "type"].map((field) => ({
    name: `Cluster v1alpha1.spec.listeners[].${field} default`,
    what: "is gone",
    reason:
      "It counts as before where it is left out, and is not written into the object: kubectl and Argo CD found the " +
      "list changed for ever.",
  })),
];

/** A released behaviour that was a wrong result, and that `make compat` cannot see. */
export interface Corrected {
  /** Its entry in CHANGELOG.md, which says what an affected user has to do. */
  readonly title: string;
  readonly reason: string;
  /** The test of the new behaviour. */
  readonly test: string;
}

export const corrected: readonly Corrected[] = [
  {
    title: "A Cluster is `Stalled` whenever it waits for an administrator",
    reason: "GitOps tools showed progress, and no alert fired, although only a person could end the wait.",
    test: "operator/reconcilers/cluster/status/pod-problem.test.ts",
  },
  {
    title: "The operator recreates a StatefulSet or a Service only after a dry run",
    reason: "If the new StatefulSet was rejected, a broker whose pod was deleted never returned.",
    test: "operator/reconcilers/cluster/actions/successor.test.ts",
  },
  {
    title: "The controller demotes a degraded broker, by default",
    reason: "One slow broker delayed or stopped every partition that it held, for as long as it sent heartbeats.",
    test: "controller/demotion/degradation-monitor.test.ts",
  },
  {
    title: "A replaced or isolated broker sends its clients to other brokers",
    reason: "It acknowledged acks=1 records for minutes after another leader was elected, and they were lost.",
    test: "broker/outage/suspension.test.ts",
  },
  {
    title: "A stalled partition rejects new `acks=all` batches while no controller can act",
    reason: "The leader appended batches that it could not commit, and producers duplicated them after each timeout.",
    test: "broker/outage/stalled-partitions.test.ts",
  },
  {
    title: "Metadata omits a stopped broker at once again",
    reason: "librdkafka waits for every listed broker, even if it is frozen or has shut down.",
    test: "broker/handlers/cluster/03-metadata.test.ts",
  },
  {
    title: "`mirror verify` fails for every difference that would cost an application something",
    reason: "It printed Verified for a copy that had lost all its records.",
    test: "mirror/verify/partition.test.ts",
  },
  {
    title: "`consume --group` rejects a format without fields",
    reason: "The group committed records that were never printed.",
    test: "test/e2e/records.test.ts",
  },
  {
    title: "Fetch responses are smaller for slow clients and while memory is short",
    reason: "A few large responses to slow clients took the memory of all others.",
    test: "broker/server/slow-clients.test.ts",
  },
  {
    title: "`tidemark produce` rejects an edit that it used to ignore",
    reason: "The command reported success, but wrote the uncorrected record again.",
    test: "cli/produce/record-encoding.test.ts",
  },
  {
    title: "The console resends a key to the right partition",
    reason: "The keys of librdkafka's producers landed in a second partition, which broke their order and compaction.",
    test: "test/console/schemas.test.ts",
  },
  {
    title: "`fetch.min.bytes` also applies to reads from disk and from followers",
    reason: "A consumer of a follower got a response for every batch, whatever it had asked for.",
    test: "broker/handlers/records/partition-read.test.ts",
  },
  {
    title: "Metadata lists a stopped broker for another 30 s",
    reason: "librdkafka hangs if its cached group coordinator leaves the list.",
    test: "broker/handlers/cluster/03-metadata.test.ts",
  },
  {
    title: "Protobuf texts with different message indexes are different schemas",
    reason: "Java wrote one nested message and read it back as another, without an error.",
    test: "broker/registry/message-indexes.test.ts",
  },
  {
    title: "Moving a Protobuf field out of a oneof is incompatible",
    reason: "The registry accepted a version that Confluent's registry rejects.",
    test: "common/schemas/protobuf/compatibility.test.ts",
  },
  {
    title: "A promotion is rejected while a topic, schema or group offset is missing, or no mirror is running",
    reason: "`promote --all` succeeded without a topic that was never mirrored.",
    test: "test/e2e/mirror-report.test.ts",
  },
  {
    title: "`Mirroring` reports what is selected but not copied",
    reason: "It reported `CaughtUp` while topics were missing.",
    test: "operator/reconcilers/cluster/mirror/mirror.test.ts",
  },
  {
    title: "A mirrored topic fails permanently only on proof",
    reason: "A restart of the source failed every topic.",
    test: "mirror/records/topic-copy.test.ts",
  },
  {
    title: "A schema id is looked up in the context in which the request's subject has it",
    reason: "Consumers decoded records with an unrelated schema of the default context.",
    test: "broker/registry/contexts.test.ts",
  },
  {
    title: "A soft deletion keeps the subject's compatibility level and mode",
    reason: "The subject silently fell back to a weaker level.",
    test: "broker/registry/execute.test.ts",
  },
  {
    title: "The schema registry limits contexts, settings without schemas, and the memory of deleted ids",
    reason: "One user could fill the registry permanently.",
    test: "broker/registry/admission.test.ts",
  },
  {
    title: "`limit=0` lists everything in the schema registry",
    reason: "Clients of Confluent's registry send 0 for no limit.",
    test: "broker/registry/execute.test.ts",
  },
  {
    title: "Mirrored records wait for their schemas",
    reason: "Consumers read records that they could not decode.",
    test: "mirror/metadata/schema-gate.test.ts",
  },
  {
    title: "Any commit or member in the target marks a mirrored group as moved",
    reason: "The mirror took its own commit for a client's, and a reset tool's commit for its own.",
    test: "broker/handlers/mirror/mirrored-groups.test.ts",
  },
  {
    title: "A copied ACL prefix is narrowed when it starts to match a local topic or group",
    reason: "Copied ACLs gave access that the source did not give.",
    test: "test/mirror-acls/histories.test.ts",
  },
  {
    title: "The mirror's pod reads only files of its Secret and the image's CA bundle",
    reason: "A Secret could make the pod send another file to the source as a token.",
    test: "cli/client/client-security.test.ts",
  },
  {
    title: "Continuous balancing separates replicas that share a node",
    reason: "After a drain, the failure of one node could take down two replicas of a partition.",
    test: "controller/balancing/balancer.test.ts",
  },
  {
    title: "`TidemarkScrapeFails` no longer fires for every job with `tidemark` in its name",
    reason: "It fired for other programs, such as those in the namespace tidemark.",
    test: "tools/rules/cases.ts",
  },
  {
    title: "The PodDisruptionBudget rejects evictions while the controller is inactive or the operator is shut down",
    reason: "An eviction without a controller stalled every partition of the broker.",
    test: "operator/reconcilers/cluster/block-evictions.test.ts",
  },
  {
    title: "`VERSION` in `kubectl get tmc -o wide` lists the image tags of the running brokers",
    reason: "It showed the new version before any broker ran it.",
    test: "operator/reconcilers/cluster/status/version-status.test.ts",
  },
  {
    title: "Removing a tenant also deletes the users that it has retained",
    reason: "A removed tenant kept its access, even to topics that another tenant had adopted.",
    test: "operator/reconcilers/user/user-tenants.test.ts",
  },
  {
    title: "A cancelled reassignment keeps an added replica until the partition can spare it",
    reason: "One more fault lost committed records that the added replica had.",
    test: "controller/machine/scenarios/surplus-copies.txt",
  },
  {
    title: "A requested unclean election is rejected if no running replica can read its log",
    reason: "It reported success and gave up the absent replicas, although no replica could lead.",
    test: "controller/machine/scenarios/unclean-election.txt",
  },
  {
    title: "`skip-damaged` is rejected while the broker of a removed replica is down",
    reason: "That broker may have the only intact copy of the skipped records.",
    test: "common/contract/skip-advice.test.ts",
  },
  {
    title: "The topic name `__tidemark_schemas` is reserved for the schema registry",
    reason: "The registry stores its schemas in that topic.",
    test: "controller/machine/internal-topics.test.ts",
  },
  {
    title: "`unclean.recovery.timeout.ms` also limits the wait for an absent broker after a reboot of all machines",
    reason: "Partitions stayed offline whatever the setting was.",
    test: "controller/recovery/log-comparison.test.ts",
  },
  {
    title: "A requested unclean election waits up to 5 s for the running replicas",
    reason: "Just after a controller failover, it could elect a short log beside a complete one.",
    test: "controller/recovery/log-comparison.test.ts",
  },
  {
    title: "A removed replica stays on disk while its partition is offline or below `min.insync.replicas`",
    reason: "A returning broker deleted the last copy of a partition.",
    test: "broker/set-aside/set-aside-records.test.ts",
  },
  {
    title: "After a lossy election, an open transaction continues only once its coordinator has confirmed it",
    reason: "A transaction that had lost its marker took the outcome of the next one.",
    test: "broker/handlers/transactions/power-loss.test.ts",
  },
  {
    title:
      "After a lossy election, a tiered partition stays offline while the remote segment with a transaction's " +
      "outcome is missing or damaged",
    reason: "The leader aborted a committed transaction, although the object returned.",
    test: "broker/tiering/upload/fencing.test.ts",
  },
  {
    title: "An abort in transaction version 1 waits for one fsync",
    reason: "After a power loss, the producer's next commit made aborted records visible.",
    test: "broker/handlers/transactions/power-loss.test.ts",
  },
  {
    title: "Only on ext4 does a broker that runs as root count reserved blocks as free",
    reason: "The broker counted blocks that it could not write, and exited on a full disk.",
    test: "common/adapters/file-system-space.test.ts",
  },
  {
    title: "Deleting a Topic or User hands its topic or user over to a waiting resource",
    reason: "Renaming a Topic resource deleted all records.",
    test: "operator/reconcilers/topic/topic-ownership.test.ts",
  },
  {
    title: "`TidemarkOperatorInactive` also fires if Prometheus does not scrape the operator",
    reason: "The alert did not fire when no operator pod existed.",
    test: "tools/rules/cases.ts",
  },
  {
    title: "`reassign start --throttle` throttles only the moves that it starts, and ends with them",
    reason: "The throttle outlived its move, and slowed every later recovery.",
    test: "controller/moves/throttles.test.ts",
  },
  {
    title: "Scaling keeps the min ISR of existing partitions",
    reason: "After a scale-up from two brokers to three, one failed broker blocked writes.",
    test: "controller/cluster-size.test.ts",
  },
  {
    title: "Internal topics get more replicas when a small cluster grows",
    reason: "Groups and transactions kept depending on the first broker.",
    test: "controller/cluster-size.test.ts",
  },
  {
    title: "A reassignment that cannot fit on the target's disk is rejected",
    reason: "The target broker exited on a full disk.",
    test: "controller/moves/move-guards.test.ts",
  },
  {
    title: "During a drain, a replication factor above the number of remaining brokers is rejected",
    reason: "The drain never completed.",
    test: "controller/moves/move-guards.test.ts",
  },
  {
    title: "A higher replication factor that no broker can accept is rejected",
    reason: "The Topic reported an update in progress indefinitely.",
    test: "controller/moves/move-guards.test.ts",
  },
  {
    title: "Requests to an object store honour `HTTPS_PROXY` and `HTTP_PROXY`",
    reason: "A store behind a mandatory proxy was unreachable.",
    test: "common/adapters/object-store/s3-store.test.ts",
  },
  {
    title: "Only its owner can read the objects in a store directory",
    reason: "Every user of the machine could read SCRAM verifiers.",
    test: "common/adapters/object-store/directory-store.test.ts",
  },
  {
    title: "A crashed replica leads only after its log was compared",
    reason: "A replica that had lost its log end overwrote the intact copy.",
    test: "controller/recovery/log-comparison.test.ts",
  },
  {
    title: "After a power loss, elections also wait for replicas outside the last ISR",
    reason: "An empty replica was elected, and the only synced copy was truncated.",
    test: "controller/recovery/log-comparison.test.ts",
  },
  {
    title: "An object store that has lost the cluster's objects is unavailable",
    reason: "One start with an unmounted store made tiered records unreadable.",
    test: "broker/remote/store/marked-store.test.ts",
  },
  {
    title: "Deleted records leave the bucket by a deadline",
    reason: "A value that compaction had erased could stay in the bucket forever.",
    test: "broker/backup/erasure/deadline.test.ts",
  },
  {
    title: "Restore points and pins keep the objects of tiered topics while backup is off",
    reason: "The next upload deleted a pinned manifest.",
    test: "broker/backup/expiry/needed-objects.test.ts",
  },
  {
    title: "`remote.log.pending.max.bytes` limits tiered storage and backup together",
    reason: "The limit is documented per broker, but each service had the full limit.",
    test: "broker/backup/upload/pending-bytes.test.ts",
  },
  {
    title: "An unclean election elects the best running replica",
    reason: "It discarded records that a running replica had.",
    test: "controller/machine/scenarios.test.ts",
  },
  {
    title: "Brokers sync their logs within 30 s",
    reason: "A power loss could take records of any age.",
    test: "broker/storage/write/background-sync.test.ts",
  },
  {
    title: "A transaction with a `flush.messages=1` topic syncs all its records, offsets and state",
    reason: "A power loss tore committed transactions.",
    test: "broker/handlers/transactions/power-loss.test.ts",
  },
  {
    title: "A reassignment deletes a replica only after the remaining replicas have synced",
    reason: "It could delete the only synced copy.",
    test: "broker/replication/leader/target-sync.test.ts",
  },
  {
    title: "A cancellation removes no replica of an offline partition",
    reason: "The removed replica had the only copy of committed records.",
    test: "controller/machine/scenarios.test.ts",
  },
  {
    title: "Reads that miss the page cache verify CRCs",
    reason: "Consumers could receive bytes that were damaged on disk.",
    test: "broker/storage/read/log-reader.test.ts",
  },
  {
    title: "`backup restore-topic` prefers a deleted topic to its re-created successor",
    reason: "An undo reported success for a copy of the new, empty topic.",
    test: "broker/backup/admin/backup-admin.test.ts",
  },
  {
    title: "With backup, deleting a topic waits up to 3 s for a restore point",
    reason: "An undo lacked the last records.",
    test: "controller/backup/backup.test.ts",
  },
  {
    title: "A restore keeps the source's topic defaults and replication factors",
    reason: "Default retention deleted restored records, and topics kept too few replicas.",
    test: "controller/backup/restore-differences.test.ts",
  },
  {
    title: "`backup resume-retention` says what it will delete, and asks on a terminal",
    reason: "It deleted restored records without a warning.",
    test: "client/admin/retention-preview.test.ts",
  },
  {
    title: "`make kind` asks on a terminal before it uses a non-kind context",
    reason: "An exported KUBECONFIG made it install the chart and kill pods in any cluster, without a warning.",
    test: "tools/kind.test.ts",
  },
  {
    title: "New clusters re-create the replicas of a broker that stays down",
    reason: "Partitions stayed under-replicated beside idle brokers.",
    test: "controller/healing/healing.test.ts",
  },
  {
    title: "A departing broker's leaders are spread over the surviving brokers",
    reason: "One broker inherited all leaders, which doubled its load.",
    test: "controller/machine/successors.test.ts",
  },
  {
    title: "Placement balances each topic, and then load",
    reason: "A new broker got all leaders of one topic, and no replica of others.",
    test: "cli/reassign/plan.test.ts",
  },
  {
    title: "`tidemark up` moves partitions when the number of brokers changes",
    reason: "A new broker stayed empty, and no broker could be removed.",
    test: "test/e2e/scaling.test.ts",
  },
  {
    title: "A coordinator confirms its leadership before it returns a consumer's offsets",
    reason: "A replaced coordinator returned outdated offsets, and records were processed twice.",
    test: "broker/handlers/transactions/28-txn-offset-commit.test.ts",
  },
  {
    title: "Restores and metadata recovery delete no topics or users",
    reason: "The documented restore deleted every topic.",
    test: "operator/reconcilers/topic/topic-ownership.test.ts",
  },
  {
    title: "Tenants adopt only topics that they created",
    reason: "A tenant could change and delete any topic.",
    test: "operator/reconcilers/topic/topic-ownership.test.ts",
  },
  {
    title: "A tenant's User cannot override an administrator's quota",
    reason: "A tenant could lift its own limits, and act as another principal.",
    test: "operator/reconcilers/user/user-tenants.test.ts",
  },
  {
    title: "Default grants do not overlap",
    reason: "One User could fence another User's producers.",
    test: "operator/reconcilers/user/user-ids.test.ts",
  },
  {
    title: "A data directory has one owner",
    reason: "Two processes overwrote each other's acknowledged records.",
    test: "common/adapters/folder-lock.test.ts",
  },
  {
    title: "Security and tenant limits are removed only on request",
    reason: "A rollback pruned these fields, and the next upgrade opened the Cluster.",
    test: "operator/reconcilers/cluster/plans/hold-plan.test.ts",
  },
  {
    title: "`Secured` describes the running brokers",
    reason: "They said Secure while plaintext clients read everything.",
    test: "operator/reconcilers/cluster/status/secured-condition.test.ts",
  },
  {
    title: "`acls`, `quotas` and `users create` reject names that never match",
    reason: "A Deny ACL could silently deny nobody.",
    test: "cli/access/matchable.test.ts",
  },
  {
    title: "Mapping rules have Java's meaning",
    reason: "Different certificates could become one user, and accepted rules stopped brokers.",
    test: "common/contract/mapping-rule.test.ts",
  },
  {
    title: "The HTTP API accepts only what a listener accepts",
    reason: "It bypassed the listeners' authentication settings.",
    test: "broker/http/api/caller-credentials.test.ts",
  },
  {
    title: "Requests and HTTP reads have limits",
    reason: "One request could stop or stall a broker.",
    test: "test/e2e/limits.test.ts",
  },
  {
    title: "Client state and partitions are limited by memory",
    reason: "Enough groups or producer ids killed a broker, and again at each restart.",
    test: "broker/client-state.test.ts",
  },
  {
    title: "`--command-config` follows Java's syntax",
    reason: "Settings were ignored, and Java misread some passwords.",
    test: "common/contract/client-properties.test.ts",
  },
  {
    title: "The CLI escapes control characters in names",
    reason: "Names could control the terminal, and one batch could exhaust memory.",
    test: "cli/terminal/table.test.ts",
  },
  {
    title: "`--command-config` selects its cluster",
    reason: "A directory in the working directory redirected the command, and its credentials, to another cluster.",
    test: "cli/client/broker-access.test.ts",
  },
  {
    title: "JWKS fetches honour `HTTPS_PROXY`",
    reason: "Issuers behind a proxy could not be reached.",
    test: "common/adapters/jwks-fetch.test.ts",
  },
  {
    title: "Lag excludes deleted records",
    reason: "A group could never reach a lag of zero.",
    test: "client/admin/partition-lag.test.ts",
  },
  {
    title: "Each step of a roll or drain takes at least 35 s",
    reason: "Java producers stalled for up to 30 s on the old address of a restarted broker.",
    test: "operator/reconcilers/cluster/listeners/new-addresses.test.ts",
  },
  {
    title: "The operator requests 250m CPU",
    reason: "The Lease flapped, and liveness probes restarted both operators.",
    test: "operator/adapters/kubernetes/lease-election.test.ts",
  },
  {
    title: "`tidemark up` restores a changed `identity.json`",
    reason: "One flipped bit or an older copy changed the cluster's id or removed its security.",
    test: "cli/up/damaged-files.test.ts",
  },
  {
    title: "A running controller rewrites replaced files",
    reason: "A controller went on writing to a deleted journal, and a damaged one could not be recovered.",
    test: "controller/store/file-store.test.ts",
  },
  {
    title: "A crashed leader yields to a follower with a longer log",
    reason: "A leader whose files had lost their end made healthy replicas truncate committed records.",
    test: "broker/replication/damage/log-conflicts.test.ts",
  },
  {
    title: "`startCluster()` starts its file's `spec.replicas` brokers",
    reason: "It overrode the file, whose Topics then failed.",
    test: "package/start-cluster.test.ts",
  },
];
