import type { TopicRow } from "#contract/rows.ts";
import type { TopicTiering } from "#contract/tiering.ts";
import type { RemoteState } from "../../../broker/storage/remote/remote-state.ts";
import type { ParsedKey } from "../../../broker/remote/format/object-keys.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import type { Reading } from "../clients/consumer.ts";
import { CLUSTER_ID } from "../world/hosts.ts";
import { checkMembers, discard, firstLacking } from "./committed-records.ts";
import { CompactedStore } from "./compacted-store.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { FileMirror } from "./file-mirror.ts";
import type { Invariant, ReadBatch, RowChange } from "./invariant.ts";
import { checkDropped, checkRemoteState } from "./invariant-19-local-log-start.ts";
import { checkNeededObjects } from "./invariant-20-needed-objects.ts";
import { checkContinues, checkManifest, checkStable, commitManifest } from "./invariant-21-remote-records.ts";
import { noteLossyElection } from "./lossy-elections.ts";
import { type MirroredManifest, RemoteRecords } from "./remote-records.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";
import { StoreMirror } from "./store-mirror.ts";

/** Watches the object store and the tiered partitions, and checks the invariants of tiered storage. */
export class TieringOracle implements Invariant {
  readonly store: StoreMirror;
  readonly #facts: Facts;
  readonly #tellExcused: Invariant["excused"];
  readonly #compacted: CompactedStore;
  readonly #said: (text: () => string) => void;
  /** By key: the content of every object so far. */
  readonly #contents = new Map<string, Uint8Array>();
  /** The keys of the manifests that were stored before any claim of a higher epoch. */
  readonly #confirmable = new Set<string>();
  /** By `TOPIC-ID/GENERATION`. */
  readonly #inherited = new Set<string>();
  readonly #used = new Set<string>();
  /**
   * A leader that awaits the store has written the first manifest of a new generation. Beyond its own state it cannot
   * tell the inherited records from those of a copy of the cluster, so the election loses them.
   */
  readonly #inheritedBlindly = new Set<PartitionFacts>();
  /** The last leader epoch before the partition began to await the store. */
  readonly #servedEpochs = new Map<PartitionFacts, number>();

  constructor(facts: Facts, said: (text: () => string) => void, tellExcused: Invariant["excused"]) {
    this.#tellExcused = tellExcused;
    this.#facts = facts;
    this.#said = said;
    this.#compacted = new CompactedStore(facts);
    this.store = new StoreMirror(facts, CLUSTER_ID);
  }

  /** Null unless the partition exists and is tiered now. */
  tieringOf({ topicId, isDeleted }: PartitionFacts): TopicTiering | null {
    const tiering = this.#facts.topics.get(topicId)?.tiering;
    return !isDeleted && tiering?.isEnabled === true ? tiering : null;
  }

  /** Another cluster may need an inherited generation, so its objects outlast even the topic. */
  isInherited(key: string): boolean {
    const name = this.store.keys.parse(key);
    return name !== null && this.#inherited.has(`${name.topicId}/${name.generation}`);
  }

  /** The rows of the partitions precede that of their topic in the commit that disables tiering. */
  committing(changes: readonly Change[]): void {
    for (const change of changes) {
      if (change.kind === "backup") this.#backupCommitting(change.row.generation);
      if (change.kind !== "topic" || change.row.tiering?.isEnabled !== false) continue;
      this.#facts.topics.set(change.row.topicId, change.row);
      this.topicCommitted(change.row);
    }
  }

  /** A new generation of the backup cancels all purges, because the earlier one's restore points never expire. */
  #backupCommitting(generation: string): void {
    const { backupGenerations } = this.#facts;
    if (backupGenerations.size === 0 || backupGenerations.has(generation)) return;
    for (const used of this.#used) this.#inherited.add(used);
  }

  topicCommitted({ topicId, partitionCount, config, tiering }: TopicRow): void {
    if (tiering === undefined) return;
    if (tiering.isEnabled) this.#used.add(`${topicId}/${tiering.generation}`);
    for (const generation of tiering.inherits) this.#inherited.add(`${topicId}/${generation}`);
    for (let index = 0; index < partitionCount; index++) {
      const partition = this.#facts.partition(topicId, index);
      const remote = partition.remote ?? this.#startWatching(partition);
      remote.retentionBytes = Number(config["retention.bytes"] ?? -1);
      remote.retentionMs = Number(config["retention.ms"] ?? -1);
      if (!tiering.isEnabled) remote.disabledEnd = remote.confirmedEnd;
      partition.hasRetention ||= remote.retentionMs >= 0 || tiering.epoch > 0 || !tiering.isEnabled;
      this.#storeChanged(partition);
    }
  }

  #startWatching(partition: PartitionFacts): RemoteRecords {
    partition.remote = new RemoteRecords(() => this.#facts.nowMs + this.#facts.clocks.aheadMs(this.#facts.nowMs));
    for (const mirror of partition.mirrors.values()) {
      // The oracle has not counted the bytes that retention has deleted so far.
      if (partition.hasRetention) partition.deletedTo = Math.max(partition.deletedTo, mirror.start);
      this.mirrorGrew(partition, mirror, mirror.start);
    }
    return partition.remote;
  }

  stored(broker: number, key: string, bytes: Uint8Array): void {
    const name = this.store.keys.parse(key);
    if (name === null) return;
    const partition = this.#facts.partition(name.topicId, name.partition);
    const known = this.#contents.get(key);
    if (known !== undefined && Buffer.compare(known, bytes) !== 0) {
      this.#facts.fail(20, `${partition.name}: broker ${broker} has used the key ${key} for other content`);
    }
    this.#contents.set(key, bytes);
    if (name.kind === "segment" && known === undefined) this.#facts.counters.remoteSegments++;
    if (name.kind === "manifest" && name.leaderEpoch > this.store.generationOf(name, name.generation).claimedEpoch) {
      this.#facts.fail(20, `${partition.name}: broker ${broker} has put a manifest without fencing earlier leaders`);
    }
    const manifest = this.store.add(key, name, bytes);
    if (manifest !== null && known === undefined) this.#manifestStored(partition, { broker, name, manifest });
    this.#storeChanged(partition);
  }

  #manifestStored(partition: PartitionFacts, what: { broker: number; name: ParsedKey; manifest: MirroredManifest }) {
    const { broker, name, manifest } = what;
    const { remote } = partition;
    const { logStart, cleanedEnd, segments } = manifest.manifest;
    const ranges = segments.map((one) => `${one.baseOffset}-${one.endOffset}`);
    const bounds = `log start ${logStart}, cleaned end ${cleanedEnd}`;
    this.#said(() => `${partition.name} has a manifest with ${bounds} and [${ranges.join()}]`);
    const facts = this.#facts;
    if (remote === null) return facts.fail(21, `${partition.name} is not tiered, but broker ${broker} uploads it`);
    if (partition.isCompacted) this.#compacted.check(partition, manifest);
    if (name.leaderEpoch < this.store.generationOf(partition, name.generation).claimedEpoch) {
      facts.counters.fencedManifests++;
      return;
    }
    this.#confirmable.add(manifest.key);
    for (const batch of manifest.batches) remote.noteStored(batch);
    const end = manifest.manifest.endOffset;
    remote.confirmedEnd = Math.max(remote.confirmedEnd, end);
    const tiering = this.tieringOf(partition);
    // The leader has not heard yet that tiering was disabled.
    if (tiering?.epoch !== manifest.manifest.tieringEpoch) remote.disabledEnd = Math.max(remote.disabledEnd, end);
    if (tiering?.generation !== name.generation) return void remote.superseded.set(broker, manifest);
    remote.superseded.delete(broker);
    checkManifest(facts, partition, manifest);
    checkStable(facts, partition, { broker, end });
    if (facts.isVolatile(partition.topicId)) return;
    if (partition.row?.awaitsStore !== true) return commitManifest(facts, partition, manifest);
    const isInheriting = (remote.newest?.manifest.id.generation ?? name.generation) !== name.generation;
    if (isInheriting) this.#inheritedBlindly.add(partition);
  }

  deleted(keys: readonly string[]): void {
    const partitions = new Set<PartitionFacts>();
    for (const key of keys) {
      const name = this.store.keys.parse(key);
      if (name === null) continue;
      if (name.kind === "segment") this.#facts.counters.deletedRemoteSegments++;
      this.store.remove(key, name);
      partitions.add(this.#facts.partition(name.topicId, name.partition));
    }
    for (const partition of partitions) this.#storeChanged(partition);
  }

  #storeChanged(partition: PartitionFacts): void {
    const tiering = this.tieringOf(partition);
    if (partition.remote === null) return;
    partition.remote.newest = tiering === null ? null : (this.store.newestOf(partition, tiering)[0] ?? null);
    if (tiering !== null) checkNeededObjects(this.#facts, this.store, { partition, tiering });
  }

  mirrorGrew({ remote }: PartitionFacts, mirror: ReplicaMirror, fromOffset: number): void {
    if (remote === null) return;
    for (const batch of mirror.batches.slice(mirror.batchIndexOf(fromOffset))) remote.noteBatch(batch);
  }

  remoteStored({ topicId, partition: index, broker }: ReplicaMirror, state: RemoteState): void {
    const partition = this.#facts.partition(topicId, index);
    const key = this.store.keys.manifest(partition as never, state.manifest);
    checkRemoteState(this.#facts, partition, { broker, state, isConfirmable: this.#confirmable.has(key) });
    this.#storeChanged(partition);
  }

  /** The broker has removed its first segments, or has restarted its log. */
  startRose(mirror: ReplicaMirror): void {
    const partition = this.#facts.partition(mirror.topicId, mirror.partition);
    if (partition.remote === null) return;
    if (mirror.start > mirror.endBefore && mirror.start > partition.goneTo) this.#facts.counters.fastRestarts++;
    checkDropped(this.#facts, partition, mirror);
    this.#storeChanged(partition);
  }

  /** The broker could not store its local log start first. After a crash the segment looks like a damaged range. */
  droppedOnFullDisk({ topicId, partition: index, broker }: ReplicaMirror, { batches, ids, start }: FileMirror): void {
    const partition = this.#facts.partition(topicId, index);
    for (const batch of partition.remote === null ? [] : batches) {
      const names = ids.slice(batch.baseOffset - start, batch.baseOffset - start + batch.count);
      partition.damageOf(broker).add(batch, names, { isMissing: true });
    }
  }

  read(partition: PartitionFacts, { broker, fetchOffset }: Reading, batches: readonly ReadBatch[]): void {
    const isRemote = batches.length > 0 && fetchOffset < (partition.mirrors.get(broker)?.start ?? 0);
    if (isRemote && partition.remote !== null) this.#facts.counters.remoteReads++;
  }

  /** Must precede invariant 1, because the records of the store count again when the leader starts to serve. */
  rowCommitted({ partition, before, after }: RowChange): void {
    const facts = this.#facts;
    if (before !== null && before.awaitsStore !== true) this.#servedEpochs.set(partition, before.leaderEpoch);
    if (before === null || after.awaitsStore === true || partition.remote === null) return;
    if (before.awaitsStore !== true) {
      const isLossy = after.lossyEpoch !== before.lossyEpoch || ![...before.isr, ...before.elr].includes(after.leader);
      if (isLossy && after.leader >= 0 && after.leaderEpoch > before.leaderEpoch) {
        checkContinues(facts, partition, after.leader);
      }
      return;
    }
    const isTiered = this.tieringOf(partition) !== null;
    if (this.#inheritedBlindly.delete(partition) || !isTiered) this.#giveUpStore(partition);
    if (!isTiered) return;
    facts.counters.storeChecks++;
    const { newest } = partition.remote;
    if (after.leader < 0 || facts.isVolatile(partition.topicId) || facts.isUnsettled(partition, after.leader)) return;
    if (partition.unclean?.broker === after.leader) {
      partition.unclean = { ...partition.unclean, from: partition.leaderEnd };
    }
    checkContinues(facts, partition, after.leader);
    if (newest !== null) commitManifest(facts, partition, newest);
    checkMembers(facts, partition);
  }

  /** The leader could not take the store's records, so the lossy election loses them too. */
  #giveUpStore(partition: PartitionFacts): void {
    const facts = this.#facts;
    const { unclean, members, mirrors } = partition;
    if (unclean !== null) partition.unclean = { ...unclean, from: mirrors.get(unclean.broker)?.end ?? 0 };
    const lacking = members.flatMap((broker) => firstLacking(facts, partition, broker) ?? []);
    if (lacking.length === 0) return;
    const permit = partition.ledger.permitAfter(this.#servedEpochs.get(partition) ?? -1);
    discard(facts, partition, { offset: Math.min(...lacking), permit });
    noteLossyElection(partition, { atMs: facts.nowMs, knowsDeletions: false });
    this.#tellExcused?.(partition, Math.min(...lacking));
  }
}
