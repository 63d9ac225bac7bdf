import type { traitsOf } from "../plan.ts";
import { healingBugs } from "./healing-plants.ts";

type Trait = ReturnType<typeof traitsOf>[number];
type Need = Trait | "damage" | "tiering" | "backup" | "outages" | "healing" | "delayed-acks";

export interface InjectedBug {
  /** Also the name of the file beside this one. */
  readonly name: string;
  readonly replaces: string;
  /** A second module that would mask the bug, and the name of its replacement. */
  readonly also?: { readonly name: string; readonly replaces: string };
  /** What goes wrong with it, in a sentence. */
  readonly story: string;
  /** As for `--with`: seeds without these traits are skipped, and the other needs select the seeds' form. */
  readonly needs?: Need | readonly Need[];
  /** The simulation that is to find it, if not that of the whole cluster. */
  readonly program?: string;
}

const inStore = (file: string) => ({ replaces: `operator/adapters/kubernetes/${file}`, program: "./store/main.ts" });

/** Bugs that the oracle must find, each by an invariant. */
export const injectedBugs: readonly InjectedBug[] = [
  { name: "shards-without-undo", ...inStore("shard-fencing.ts"), story: "a shard counts as it was written last" },
  {
    name: "deposed-overwrites",
    ...inStore("shard-fencing.ts"),
    story: "a controller replaces a changed shard or page without a look at the root",
  },
  {
    name: "takeover-without-fence",
    ...inStore("shard-fencing.ts"),
    story: "a takeover writes pages before it has written the root",
  },
  { name: "attempts-alike", ...inStore("shard-fencing.ts"), story: "two attempts at a commit write the same text" },
  {
    name: "given-up-alike",
    ...inStore("shard-fencing.ts"),
    story: "every commit that is given up leaves the same note on the root",
  },
  {
    name: "journal-cut-too-far",
    ...inStore("shard-journal.ts"),
    story: "a checkpoint also drops the pages that were written while it ran",
  },
  { name: "index-page-reused", ...inStore("shard-journal.ts"), story: "the page with the index counts as free" },
  {
    name: "mark-over-committed-isr",
    replaces: "broker/replication/leader/high-watermark.ts",
    story: "the high watermark is taken over the committed instead of the maximal ISR",
  },
  {
    name: "truncate-to-high-watermark",
    replaces: "broker/replication/follower/truncation.ts",
    story: "a follower truncates to its high watermark instead of by leader epoch",
  },
  {
    name: "ack-on-append",
    replaces: "broker/storage/log-ends.ts",
    story: "a log end counts as soon as it is in memory",
  },
  {
    name: "accept-stale-leader-epoch",
    replaces: "broker/replication/leader-epochs.ts",
    story: "a stale leader epoch is taken for the current one",
  },
  {
    name: "isr-without-broker-epoch",
    replaces: "controller/machine/restart.ts",
    story: "an ISR change is committed without looking at the broker epoch",
  },
  {
    name: "join-at-high-watermark",
    replaces: "broker/replication/leader/isr-state.ts",
    story: "a follower may join the ISR once it has reached the high watermark alone",
  },
  {
    name: "deletion-told-in-memory",
    replaces: "broker/replication/saved-start.ts",
    story: "a replica says that it hides what was deleted before a restart would",
  },
  {
    name: "count-older-epoch",
    replaces: "broker/replication/leader/progress.ts",
    story: "an ack of an older leader epoch is counted",
    needs: "delayed-acks",
  },
  {
    name: "producers-kept-over-truncation",
    replaces: "broker/storage/producers/producer-rebuild.ts",
    story: "producer state survives the truncation of what it remembers",
  },
  {
    name: "proposal-dropped-on-timeout",
    replaces: "broker/replication/leader/isr-state.ts",
    story: "a proposal that was not answered in time no longer counts",
  },
  {
    name: "registry-before-rows",
    replaces: "controller/machine/restart.ts",
    story: "a registration's entry is written before what follows from it",
  },
  {
    name: "elr-kept-when-min-isr-falls",
    replaces: "controller/machine/min-isr.ts",
    story: "eligible leader replicas stay eligible when min.insync.replicas falls",
  },
  {
    name: "groups-read-too-early",
    replaces: "broker/coordination/coordinator-replica.ts",
    story: "a coordinator answers before it can know all that was committed",
  },
  {
    name: "commit-told-on-append",
    replaces: "broker/coordination/coordinator-replica.ts",
    story: "a consumer has the word for a commit that its coordinator's log alone has",
  },
  {
    name: "rewrite-forgets-pending",
    replaces: "broker/groups/offsets/pending-offsets.ts",
    story: "a log of groups is rewritten without the commits that are on their way",
  },
  {
    name: "compacts-above-the-mark",
    replaces: "broker/storage/compaction/compaction-plan.ts",
    story: "a record is compacted away for one that is not committed",
  },
  {
    name: "compacts-the-young",
    replaces: "broker/storage/compaction/compaction-plan.ts",
    story: "a record is compacted away before min.compaction.lag.ms",
  },
  {
    name: "keys-taken-for-one",
    replaces: "broker/storage/compaction/key-map.ts",
    story: "the last record of a key goes, since another key is taken for it",
  },
  {
    name: "tombstones-go-at-once",
    replaces: "broker/wire/records/record-filter.ts",
    story: "a tombstone goes at its second compaction, whatever delete.retention.ms says",
  },
  {
    name: "begins-unasked",
    replaces: "broker/replication/producers/verification-state.ts",
    story: "a batch begins a transaction of which the coordinator was not asked",
    needs: "copiers",
  },
  {
    name: "staged-offsets-count",
    replaces: "broker/groups/offsets/offsets-state.ts",
    story: "an offset counts before its transaction is committed",
    needs: "copiers",
  },
  {
    name: "aborted-keys-count",
    replaces: "broker/storage/compaction/run-transactions.ts",
    story: "a record is compacted away for one that was aborted",
    needs: "copiers",
  },
  {
    name: "stable-offset-by-mark",
    replaces: "broker/storage/producers/open-transactions-state.ts",
    story: "open transactions do not hold back the last stable offset",
    needs: "copiers",
  },
  {
    name: "rewrite-drops-staged",
    replaces: "broker/groups/offsets/offsets-state.ts",
    story: "a log of groups is rewritten without what open transactions have staged",
    needs: "copiers",
  },
  {
    name: "partition-given-twice",
    replaces: "broker/groups/consumer/reconciliation-state.ts",
    story: "a member of KIP-848 gets a partition that another one has yet to give up",
    needs: "members",
  },
  {
    name: "rewrite-forgets-members",
    replaces: "broker/groups/standing-records.ts",
    story: "a log of groups is rewritten without their members",
  },
  {
    name: "share-state-forgets",
    replaces: "broker/groups/share/coordinator/state-batches.ts",
    story: "a share coordinator keeps only what was acknowledged last",
    needs: "sharers",
  },
  {
    name: "answers-unasked",
    replaces: "broker/replication/leader/leader-check.ts",
    story: "a coordinator that was replaced and has not heard of it tells old positions",
    needs: "copiers",
  },
  {
    name: "late-end-counts",
    replaces: "broker/transactions/transaction-state.ts",
    story: "an EndTxn of an earlier epoch ends the transaction that is open now",
    needs: "copiers",
  },
  {
    name: "repeated-marker-refused",
    replaces: "broker/storage/producers/producer-state.ts",
    story: "a leader refuses a marker that it has already, and the coordinator asks for ever",
    needs: ["outages", "copiers"],
  },
  {
    name: "epoch-bumped-twice",
    replaces: "broker/transactions/transaction-state.ts",
    story: "a new producer is told one epoch, and the next one is stored",
    needs: "copiers",
  },
  {
    name: "stuck-at-last-epoch",
    replaces: "broker/transactions/transaction-state.ts",
    story: "a transactional id whose epochs are used up gets no new producer id",
    needs: "copiers",
  },
  {
    name: "old-id-after-last-epoch",
    replaces: "broker/transactions/transaction-state.ts",
    story: "a producer whose epochs are used up is told to go on under its old producer id",
    needs: "copiers",
  },
  {
    name: "epoch-for-each-retry",
    replaces: "broker/transactions/transaction-state.ts",
    story: "each InitProducerId that has to be repeated uses up an epoch",
    needs: "copiers",
  },
  {
    name: "offsets-in-marker-order",
    replaces: "broker/groups/offsets/offsets-state.ts",
    story: "a transaction's offset replaces one that was committed after it was staged",
    needs: "copiers",
  },
  {
    name: "aborted-offsets-stay",
    replaces: "broker/groups/offsets/offsets-state.ts",
    story: "the offsets of an aborted transaction stay staged, and their group waits for ever",
    needs: "copiers",
  },
  {
    name: "aborted-index-unread",
    replaces: "broker/storage/producers/aborted-transactions.ts",
    story: "readers hear only of the aborted transactions that are in memory",
    needs: "copiers",
  },
  {
    name: "aborted-list-cut-short",
    replaces: "broker/storage/producers/aborted-transactions.ts",
    story: "the list of aborted transactions ends at the length of a fetch instead of its last offset",
    needs: "copiers",
  },
  {
    name: "snapshot-forgets-open",
    replaces: "broker/storage/producers/producer-state.ts",
    story: "a snapshot of producers lacks their open transactions",
    needs: "copiers",
  },
  {
    name: "repeat-told-offset-zero",
    replaces: "broker/storage/producers/producer-state.ts",
    story: "a batch that is sent again is acknowledged with offset 0",
  },
  {
    name: "next-joins-the-ending",
    replaces: "broker/transactions/transaction-state.ts",
    story: "a partition may join while markers are under way, and belongs to no transaction then",
    needs: "copiers",
  },
  {
    name: "unknown-id-while-moving",
    replaces: "broker/transactions/coordinator.ts",
    story: "a broker that is no longer the coordinator says that the producer is unknown",
    needs: "copiers",
  },
  {
    name: "lock-given-twice",
    replaces: "broker/groups/share/delivery/share-partition-state.ts",
    story: "records that one member holds are handed out to the next",
    needs: "sharers",
  },
  {
    name: "released-records-hang",
    replaces: "broker/groups/share/delivery/share-partition-state.ts",
    story: "records whose release was being written are never handed out again",
    needs: "sharers",
  },
  {
    name: "epoch-unchecked-on-read",
    replaces: "broker/storage/read/batch-take.ts",
    story: "a read does not compare a batch's leader epoch with the log's epochs",
    needs: "damage",
  },
  {
    name: "log-start-from-files",
    replaces: "broker/storage/recovery/log-recovery.ts",
    story: "recovery infers the log start offset from the first segment file",
    needs: "damage",
  },
  {
    name: "retried-fsync-trusted",
    replaces: "broker/storage/recovery/tail-rewrite.ts",
    story: "after a failed fsync, recovery syncs again and rewrites nothing",
    needs: "damage",
  },
  {
    name: "stale-directory-intact",
    replaces: "controller/machine/restart.ts",
    story: "a broker whose directory is an older copy stays in the ISR",
    needs: "damage",
  },
  {
    name: "repair-accepts-any-epoch",
    replaces: "broker/storage/repair/source-cursor.ts",
    story: "repair accepts a batch of another leader epoch",
    needs: "damage",
  },
  {
    name: "stopped-replica-not-awaited",
    replaces: "controller/machine/log-comparison/findings.ts",
    story: "after a power loss, log comparison does not wait for a replica that had stopped cleanly",
    needs: "outages",
  },
  {
    name: "wait-ends-early",
    replaces: "controller/machine/log-comparison/wait-limits.ts",
    story: "log comparison reports an expired wait before the configured time has passed",
    needs: "outages",
  },
  {
    name: "crashed-replica-leads",
    replaces: "controller/machine/restart.ts",
    story: "a crashed replica that has lost its log end leads without log comparison",
    needs: "damage",
  },
  {
    name: "synced-end-ignored",
    replaces: "broker/storage/recovery/log-recovery.ts",
    also: { name: "every-gap-unwritten", replaces: "broker/storage/recovery/lost-write.ts" },
    story: "recovery takes damage in the synced part of the active segment for a torn write",
    needs: "damage",
  },
  {
    name: "stranded-batches-deleted",
    replaces: "broker/storage/recovery/stranded-batches.ts",
    story: "recovery deletes the intact batches after a lost write",
    needs: "outages",
  },
  {
    name: "flush-messages-ignored",
    replaces: "common/contract/config-values.ts",
    story: "flush.messages=1 has no effect",
    needs: "outages",
  },
  {
    name: "transaction-not-synced",
    replaces: "broker/transactions/transaction-sync.ts",
    story: "a transaction on a topic with flush.messages=1 syncs neither its state nor its offsets",
    needs: ["outages", "copiers"],
  },
  {
    name: "claim-omitted",
    replaces: "broker/tiering/upload/fencing.ts",
    story: "a new leader continues the newest manifest without a claim",
    needs: "tiering",
  },
  {
    name: "manifest-unconfirmed",
    replaces: "broker/tiering/upload/fencing.ts",
    story: "a leader publishes a manifest without a list that confirms it",
    needs: "tiering",
  },
  {
    name: "deleted-before-confirmed",
    replaces: "broker/tiering/upload/manifest-session.ts",
    story: "a leader deletes a remote segment before a manifest without it is confirmed",
    needs: "tiering",
  },
  {
    name: "higher-epoch-swept",
    replaces: "broker/tiering/cleanup/sweep.ts",
    story: "a deposed leader takes the objects of its successor for orphans",
    needs: "tiering",
  },
  {
    name: "store-unchecked",
    replaces: "controller/machine/tiering/store-check.ts",
    story: "a leader from outside the ISR and ELR serves without a look at the manifest",
    needs: "tiering",
  },
  {
    name: "log-start-from-local-start",
    replaces: "broker/storage/remote/tiers-file.ts",
    story: "recovery takes the local log start for the log start",
    needs: "tiering",
  },
  {
    name: "restart-hides-history",
    replaces: "broker/replication/tiered/tiered-replica.ts",
    story: "a follower that copies only the tail raises its log start to the tail",
    needs: "tiering",
  },
  {
    name: "remote-bytes-count-twice",
    replaces: "broker/tiering/cleanup/remote-retention.ts",
    story: "retention.bytes counts uploaded records twice",
    needs: "tiering",
  },
  {
    name: "aborts-beside-marker",
    replaces: "broker/tiering/format/segment-builder.ts",
    story: "a remote segment lists only the aborted transactions whose marker it has",
    needs: ["tiering", "copiers"],
  },
  {
    name: "uploads-open-transactions",
    replaces: "broker/tiering/upload/backlog.ts",
    story: "a leader uploads up to the high watermark instead of the last stable offset",
    needs: ["tiering", "copiers"],
  },
  {
    name: "time-lookup-local-only",
    replaces: "broker/tiering/read/time-lookup.ts",
    story: "a lookup by time finds nothing in the store",
    needs: "tiering",
  },
  {
    name: "starts-at-high-watermark",
    replaces: "broker/backup/upload/continuation.ts",
    story: "a new leader backs up from its own high watermark instead of the end of the backup",
    needs: "backup",
  },
  {
    name: "coverage-unchecked",
    replaces: "broker/backup/points/point-entries.ts",
    story: "a restore point counts as complete although stored objects do not cover a partition",
    needs: "backup",
  },
  {
    name: "unstored-bundle-counts",
    replaces: "broker/backup/upload/backup-uploads.ts",
    story: "a restore point names a bundle whose upload has failed",
    needs: "backup",
  },
  {
    name: "divergent-batches-restored",
    replaces: "broker/backup/upload/continuation.ts",
    story: "a restore point keeps the batches of an epoch that an unclean election has cut off",
    needs: "backup",
  },
  {
    name: "producer-ids-reused",
    replaces: "controller/machine/decide/cluster-restore-requested.ts",
    story: "a restored cluster issues the producer ids of its source",
    needs: "backup",
  },
  {
    name: "transactions-not-paused",
    replaces: "broker/backup/points/transaction-pause.ts",
    story: "transactions commit while the end offsets are taken",
    needs: ["backup", "copiers"],
  },
  {
    name: "records-before-offsets",
    replaces: "broker/backup/points/end-offsets.ts",
    story: "the end offsets of data are taken before those of group offsets",
    needs: "backup",
  },
  {
    name: "expiry-ignores-pins",
    replaces: "broker/backup/expiry/expiry.ts",
    story: "expiry deletes the objects of a pinned restore point",
    needs: "backup",
  },
  ...healingBugs,
];
