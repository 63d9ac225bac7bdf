import { isInternalTopic } from "#contract/internal-topics.ts";
import { unreadableRanges } from "#contract/partition-damage.ts";
import type { PartitionFacts } from "../oracle/facts.ts";
import { noteTearLike } from "../oracle/invariant-1-tears.ts";
import { recoveryKeepsSyncedBatches, syncedAmong } from "../oracle/invariant-10-synced-batches.ts";
import { holdersOf } from "../oracle/ledger-evidence.ts";
import type { MirroredBatch } from "../oracle/mirrored-batch.ts";
import { isLog, type ReplicaMirror } from "../oracle/replica-mirror.ts";
import { isWal, walFilesOf } from "../oracle/wal-entries.ts";
import { cyclePower } from "../wal/power-losses.ts";
import { entriesDestroyedBy, erasesLastCommits, flipEntryBit, inLastCommit } from "../wal/wal-damage.ts";
import type { SimulatedClient } from "../workload.ts";
import type { SimulatedCluster } from "../world/cluster.ts";
import type { Operation } from "../world/disk.ts";
import { FileNode, type FolderNode } from "../world/disk-nodes.ts";
import type { BrokerSlot } from "../world/hosts.ts";
import type { SeededRandom } from "../../harness/random.ts";
import type { DamagePlan } from "./damage-plan.ts";
import { FaultModel, isPartOf, hasTopicIdFile, keepsTopicIds } from "./fault-model.ts";
import { type FileFault, type FileFaultName, fileFaults } from "./file-faults.ts";
import { fileIn, folderIn, hasDamage, type Image, imageOf } from "./images.ts";

/** Files that are about to be renamed. Damage to them is damage to the file that they become. */
const TEMPORARY = /\.(tmp|cleaned|swap|deleted)$/;
/** A broker refuses to start if this file names another cluster or broker, and a person has to look. */
const IDENTITY = "meta.properties";
/**
 * Read errors accumulate while a broker is down. A page that fails more often in a row is unreadable for recovery, and
 * only `failPage` may destroy records that way: it checks that another copy remains.
 */
const READ_ERRORS_MAX = 5;
const SKIP_RETRY_MS = 700;
/** Producers retry no batch that is this far from the log end. */
const SETTLED_BATCHES = 30;

const filesIn = (folder: FolderNode): FileNode[] =>
  [...folder.entries.values()]
    .filter((node) => node instanceof FileNode)
    .filter(({ name }) => !TEMPORARY.test(name) && name !== IDENTITY);

function withFlippedBit(file: FileNode, { at, sizeBytes }: MirroredBatch): Uint8Array {
  const last = at + sizeBytes - 1;
  return file.content.with(last, (file.content[last] as number) ^ 1);
}

/** Damages the brokers' disks, within the fault model. It has a random stream of its own. */
export class DamageFaults {
  readonly #cluster: SimulatedCluster;
  readonly #client: SimulatedClient;
  readonly #random: SeededRandom;
  readonly #plan: DamagePlan;
  readonly #model: FaultModel;
  /** An older copy of each broker's data directory. */
  readonly #images = new Map<BrokerSlot, Image>();
  #isOver = false;

  constructor(
    cluster: SimulatedCluster,
    what: { client: SimulatedClient; plan: DamagePlan; hasReassignments: boolean },
    random: SeededRandom,
  ) {
    this.#cluster = cluster;
    this.#client = what.client;
    this.#plan = what.plan;
    this.#random = random;
    this.#model = new FaultModel(cluster.oracle.facts, cluster.brokers, what);
  }

  start(): void {
    const { oracle } = this.#cluster;
    if (this.#plan.hitsOnlyRecords) oracle.addInvariants([recoveryKeepsSyncedBatches(oracle.facts)]);
    this.#next();
    this.#skipDestroyed();
    if (this.#plan.destroysAtMs !== null) this.#later(this.#plan.destroysAtMs, () => this.#destroyAllCopies());
  }

  /** No further faults. The brokers have to repair the damage. */
  stop(): void {
    this.#isOver = true;
    for (const { device } of this.#cluster.brokers) {
      device.errors.length = 0;
      device.fillsPoolForUs = 0;
    }
  }

  #later(delayMs: number, run: () => void): void {
    this.#cluster.scheduler.after(delayMs * 1000, null, run);
  }

  #next(): void {
    const random = this.#random;
    this.#later(this.#plan.intervalMs * (0.1 - Math.log(1 - random.next() * 0.999)), () => {
      if (this.#isOver) return;
      if (random.chance(0.5)) this.#takeImage(random.pick(this.#cluster.brokers));
      this[random.pick(this.#plan.kinds)](this.#leaderOften());
      this.#next();
    });
  }

  get #partitions(): PartitionFacts[] {
    return [...this.#cluster.oracle.facts.partitions.values()].filter(({ isDeleted, row }) => !isDeleted && row);
  }

  #leaderOften(): BrokerSlot {
    const { brokers } = this.#cluster;
    const leaders = this.#partitions.flatMap(({ row }) => brokers[row?.leader ?? -1] ?? []);
    return this.#random.pick(leaders.length > 0 && this.#random.chance(0.5) ? leaders : brokers);
  }

  #mirrorsOn({ id }: BrokerSlot): ReplicaMirror[] {
    return [...this.#cluster.oracle.facts.partitions.values()].flatMap(({ mirrors }) => mirrors.get(id) ?? []);
  }

  #anyMirror(slot: BrokerSlot): ReplicaMirror | null {
    const mirrors = this.#mirrorsOn(slot).filter(({ topicId, partition }) => {
      return !this.#cluster.oracle.facts.partition(topicId, partition).isDeleted;
    });
    return mirrors.length === 0 ? null : this.#random.pick(mirrors);
  }

  #takeImage(slot: BrokerSlot): void {
    const isIntact = this.#mirrorsOn(slot).every(
      ({ batches, folder }) => hasTopicIdFile(slot.volume, folder.name) && batches.every((batch) => batch.isIntact),
    );
    if (!isIntact || hasDamage(slot.volume.root) || this.#awaitsReplay(slot)) return;
    this.#images.set(slot, imageOf(slot.volume.root));
  }

  /** The checks of an older copy of the data directory see only the records in segments. */
  #awaitsReplay({ id }: BrokerSlot): boolean {
    return this.#partitions.some(({ onlyInWal }) => onlyInWal.has(id));
  }

  #count(slot: BrokerSlot, what: string): void {
    this.#cluster.oracle.facts.counters.diskFaults++;
    this.#cluster.say(`fault damage on ${slot.isUp ? "running" : "stopped"} ${slot.name}: ${what}`);
  }

  /** Stops or kills the broker, calls `damage`, and starts the broker again. */
  #whileStopped(slot: BrokerSlot, damage: () => void): void {
    const cluster = this.#cluster;
    const stopped = (): void => {
      if (!this.#isOver && !slot.isUp) {
        damage();
        if (this.#random.chance(0.3)) this.#takeImage(slot);
      }
      this.#later(this.#random.pick([5, 50, 300, 2000]), () => cluster.startBroker(slot));
    };
    if (this.#random.chance(0.5)) return cluster.stopBroker(slot, stopped);
    cluster.crashBroker(slot);
    stopped();
  }

  /** Many files are read only when a broker starts. */
  #runningOrStopped(slot: BrokerSlot, stoppedShare: number, damage: () => void): void {
    if (this.#random.chance(stoppedShare)) this.#whileStopped(slot, damage);
    else damage();
  }

  protected segment(slot: BrokerSlot): void {
    this.#runningOrStopped(slot, 0.3, () => this.#damageAnyFile(slot, this.#anyMirror(slot), isLog));
  }

  protected partitionFile(slot: BrokerSlot): void {
    this.#runningOrStopped(slot, 0.5, () => this.#damageAnyFile(slot, this.#anyMirror(slot), (name) => !isLog(name)));
  }

  protected abortedIndex(slot: BrokerSlot): void {
    const isWanted = (name: string): boolean => name.endsWith(".txnindex");
    this.#runningOrStopped(slot, 0.5, () => {
      for (const mirror of this.#mirrorsOn(slot)) this.#damageAnyFile(slot, mirror, isWanted);
    });
  }

  protected brokerFile(slot: BrokerSlot): void {
    this.#runningOrStopped(slot, 0.8, () => {
      const files = filesIn(slot.volume.root);
      if (files.length > 0) this.#damageFile(slot, this.#random.pick(files), null);
    });
  }

  /** Only a replay reads the write-ahead log, so a power loss mostly follows. */
  protected walFile(slot: BrokerSlot): void {
    const [cluster, random] = [this.#cluster, this.#random];
    const files = walFilesOf(slot.volume);
    if (files.length === 0) return;
    const file = random.pick(files);
    const fault = random.chance(0.5) ? flipEntryBit(random, slot.volume, file) : null;
    if (fault === null) this.#damageFile(slot, file, null);
    else this.#damageWal(slot, file, fault);
    if (!file.isDamaged && !file.isLost) return;
    const next = random.pick(["all", "one", "crash", "nothing"]);
    if (next === "crash") this.#whileStopped(slot, () => {});
    else if (next !== "nothing") cyclePower(cluster, next === "all" ? cluster.brokers : [slot], random);
  }

  #damageWal(slot: BrokerSlot, file: FileNode, fault: FileFault): void {
    const { oracle } = this.#cluster;
    if (erasesLastCommits(slot.volume, file, fault)) {
      oracle.facts.counters.undetectableFaults++;
      return;
    }
    const destroyed = entriesDestroyedBy(slot.volume, file, fault);
    if (!this.#model.admitToWal(slot.id, destroyed)) return;
    for (const { member, batches } of inLastCommit(slot.volume, file, destroyed)) {
      noteTearLike(oracle.facts.partition(member.topicId, member.partition), slot.id, batches);
    }
    oracle.facts.counters.walFaults++;
    oracle.stateDamaged(slot.id);
    this.#apply(slot, file, fault);
  }

  protected failWal(slot: BrokerSlot): void {
    const operation = this.#random.pick(["write", "sync"] as const);
    this.#count(slot, `the next ${operation} of a write-ahead log fails`);
    slot.device.errors.push({ operation, matches: isWal });
  }

  #damageAnyFile(slot: BrokerSlot, mirror: ReplicaMirror | null, isWanted: (name: string) => boolean): void {
    const files = mirror === null ? [] : filesIn(mirror.folder).filter(({ name }) => isWanted(name));
    if (files.length === 0) return;
    // Each kind of file is equally likely, however many segments there are.
    const kindOf = ({ name }: FileNode): string => name.replace(/^\d+/, "");
    const kind = this.#random.pick([...new Set(files.map(kindOf))]);
    this.#damageFile(slot, this.#random.pick(files.filter((file) => kindOf(file) === kind)), mirror);
  }

  #damageFile(slot: BrokerSlot, file: FileNode, mirror: ReplicaMirror | null): void {
    const random = this.#random;
    const name: FileFaultName = file.sizeBytes === 0 ? "lose" : random.pick(this.#plan.fileFaults);
    const image = this.#images.get(slot) ?? null;
    const olderCopy = fileIn(mirror === null ? image : folderIn(image, mirror.folder.name), file.name);
    const isOwn =
      olderCopy === null ||
      mirror === null ||
      isPartOf(this.#cluster.oracle.facts, new Map([[file.name, olderCopy]]), mirror);
    const others = filesIn(this.#anyMirror(slot)?.folder ?? slot.volume.root);
    const fault = fileFaults[name]({
      random,
      file,
      batches: mirror?.files.find((one) => one.file === file)?.batches.filter(({ isIntact }) => isIntact) ?? [],
      other: random.pick([file, ...others.filter((other) => isLog(other.name) && other.sizeBytes > 0)]),
      olderCopy: isOwn ? olderCopy : null,
    });
    if (isWal(file)) return this.#damageWal(slot, file, fault);
    if (!keepsTopicIds(slot.volume, file, mirror)) return;
    const contentAfter = (one: FileNode): Uint8Array | null => (one === file ? fault.content : one.content);
    const isRevert = olderCopy !== null && fault.content === olderCopy;
    if (mirror === null) this.#cluster.oracle.stateDamaged(slot.id);
    else if (!this.#model.admit([{ mirror, contentAfter, isRevert }])) return;
    this.#apply(slot, file, fault);
    // `isPartOf` has verified these batches. The mirror shows whether any are missing or surplus.
    if (isLog(file.name) && isRevert) file.markUndamaged();
    if (mirror !== null && /^\d/.test(file.name)) this.#readAgain(mirror, Number(file.name.slice(0, 20)));
  }

  /** Consumers follow the log end, so only a rewind makes them meet damage before the scrub does. */
  #readAgain(mirror: ReplicaMirror, offset: number): void {
    for (const delayMs of [0, this.#random.between(100, 3000)]) {
      this.#later(delayMs, () => {
        if (!this.#isOver) for (const consumer of this.#client.consumers) consumer.rewind(mirror, offset);
      });
    }
  }

  /** A leader loses its last batches and restarts while no controller runs. */
  protected loseLogEnd(slot: BrokerSlot): void {
    const cluster = this.#cluster;
    const { activeController, controllers } = cluster;
    cluster.crashController(activeController);
    cluster.crashBroker(slot);
    // Followers that crash too return with an outdated high watermark, so they cannot tell what was committed.
    for (const other of this.#random.chance(0.5) ? cluster.brokers : []) {
      cluster.crashBroker(other);
      this.#later(this.#random.pick([5, 600, 1500]), () => cluster.startBroker(other));
    }
    for (const mirror of this.#mirrorsOn(slot)) {
      const { file, batches = [] } = mirror.files.at(-1) ?? {};
      const first = batches.at(-this.#random.between(1, 3));
      if (file === undefined || first?.isIntact !== true) continue;
      const content = file.content.slice(0, first.at);
      if (!this.#model.admit([{ mirror, contentAfter: (one) => (one === file ? content : one.content) }])) continue;
      this.#apply(slot, file, { description: `loses the offsets from ${first.baseOffset} on`, content });
    }
    this.#later(5, () => cluster.startBroker(slot));
    this.#later(200, () => {
      if (!cluster.activeController.isUp) cluster.startController(controllers.indexOf(cluster.activeController));
    });
  }

  #apply(slot: BrokerSlot, file: FileNode, { description, content, unreadablePage }: FileFault): void {
    this.#count(slot, `${file.path} ${description}`);
    if (content === null) slot.volume.replace(file.path, null);
    else slot.volume.damage(file, content, unreadablePage);
  }

  protected loseDirectory(slot: BrokerSlot): void {
    this.#runningOrStopped(slot, 0.5, () => {
      const mirror = this.#anyMirror(slot);
      if (mirror === null || !this.#model.admit([{ mirror, contentAfter: () => null }])) return;
      this.#count(slot, `${mirror.folder.name} lost`);
      slot.volume.replace(mirror.folder.name, null);
    });
  }

  protected revertDirectory(slot: BrokerSlot): void {
    this.#whileStopped(slot, () => {
      const mirror = this.#anyMirror(slot);
      const image = folderIn(this.#images.get(slot) ?? null, mirror?.folder.name ?? "");
      if (mirror === null || image === null || !isPartOf(this.#cluster.oracle.facts, image, mirror)) return;
      if (!this.#model.admit([{ mirror, contentAfter: ({ name }) => fileIn(image, name), isRevert: true }])) return;
      this.#count(slot, `${mirror.folder.name} reverted to an older copy`);
      slot.volume.replace(mirror.folder.name, image);
    });
  }

  protected revertVolume(slot: BrokerSlot): void {
    this.#whileStopped(slot, () => {
      const image = this.#images.get(slot);
      if (image === undefined || this.#awaitsReplay(slot)) return;
      const copies = this.#mirrorsOn(slot).map((mirror) => ({ mirror, copy: folderIn(image, mirror.folder.name) }));
      if (copies.some(({ mirror, copy }) => copy !== null && !isPartOf(this.#cluster.oracle.facts, copy, mirror)))
        return;
      const faults = copies.map(({ mirror, copy }) => ({
        mirror,
        contentAfter: ({ name }: FileNode) => fileIn(copy, name),
        isRevert: true,
      }));
      if (!this.#model.admit(faults)) return;
      this.#cluster.oracle.stateDamaged(slot.id);
      this.#count(slot, "the data directory reverted to an older copy");
      slot.volume.replace("", image);
    });
  }

  protected failRead(slot: BrokerSlot): void {
    this.#fail(slot, "read");
  }

  protected failWrite(slot: BrokerSlot): void {
    this.#fail(slot, "write");
  }

  protected failSync(slot: BrokerSlot): void {
    this.#fail(slot, "sync");
  }

  /** Every fsync fails for a while, so the broker cannot record the failure on its disk either. */
  protected fillPool(slot: BrokerSlot): void {
    this.#count(slot, "the thin pool is full from the next sync of a segment");
    slot.device.fillsPoolForUs = this.#random.pick([50, 300, 1500]) * 1000;
  }

  /** Segment files are synced rarely, so most errors wait for one. */
  #fail(slot: BrokerSlot, operation: Operation): void {
    const isOfSegment = this.#random.chance(0.7);
    this.#count(slot, `the next ${operation} of ${isOfSegment ? "a segment" : "any file"} fails`);
    const matches = ({ name }: FileNode): boolean => (isOfSegment ? isLog(name) : name !== IDENTITY);
    const { errors } = slot.device;
    const room = operation === "read" ? READ_ERRORS_MAX - errors.filter((one) => one.operation === "read").length : 3;
    for (let left = Math.min(this.#random.pick([1, 1, 3]), room); left > 0; left--) errors.push({ operation, matches });
  }

  /** The volume is detached and mounted again on a machine that keeps running: its dirty pages are lost. */
  protected remount(slot: BrokerSlot): void {
    this.#count(slot, "remounted");
    this.#cluster.remount(slot, { random: this.#random, keptShare: this.#random.pick([0, 0.3]) });
    this.#later(this.#random.pick([5, 300, 2000]), () => this.#cluster.startBroker(slot));
  }

  /**
   * All brokers lose their page cache, and each replica of one partition loses another synced batch of its active
   * segment. If recovery truncates at the damage, no copy of the later records remains.
   */
  protected damageSyncedEverywhere(): void {
    const { brokers } = this.#cluster;
    const isSuitable = ({ mirrors }: PartitionFacts): boolean =>
      mirrors.size > 1 && mirrors.values().every((mirror) => this.#syncedBatches(mirror).length > brokers.length);
    const partition = this.#random.shuffled(this.#partitions).find(isSuitable);
    if (partition === undefined) return;
    for (const slot of brokers) this.remount(slot);
    for (const slot of brokers) {
      const mirror = partition.mirrors.get(slot.id);
      const [file, batch] = [mirror?.files.at(-1)?.file, mirror && this.#syncedBatches(mirror)[slot.id]];
      if (mirror === undefined || file === undefined || batch === undefined) continue;
      const content = withFlippedBit(file, batch);
      if (!this.#model.admit([{ mirror, contentAfter: (one) => (one === file ? content : one.content) }])) continue;
      this.#apply(slot, file, { description: `loses the synced offset ${batch.baseOffset}`, content });
    }
  }

  /** The intact batches of the active segment that the broker's checkpoint records as synced. */
  #syncedBatches(mirror: ReplicaMirror): MirroredBatch[] {
    return syncedAmong(mirror, mirror.files.at(-1)?.batches ?? []);
  }

  /** Outside the fault model: one batch is destroyed on every replica, and an administrator skips it. */
  #destroyAllCopies(): void {
    if (this.#isOver) return;
    const { facts } = this.#cluster.oracle;
    const candidates = this.#partitions.filter(({ topicId }) => facts.nameOf(topicId) === this.#plan.topic);
    const partition = candidates.length === 0 ? null : this.#random.pick(candidates);
    const leader = partition?.mirrors.get(partition.row?.leader ?? -1);
    // No fault can reach a copy that a broker has deleted, and the ledger counts that copy as intact.
    const settled = (leader?.batches.slice(0, -SETTLED_BATCHES) ?? []).filter(
      ({ baseOffset: offset, leaderEpoch }) => partition?.ledger.find({ offset, leaderEpoch })?.deletedBy.length === 0,
    );
    const batch = settled.length === 0 ? null : this.#random.pick(settled);
    const copies = [...(partition?.mirrors.values() ?? [])].map((mirror) => {
      const isCopy = (one: typeof batch): boolean => one?.crc === batch?.crc && one?.isIntact === true;
      const segment = mirror.files.find(({ batches }) => batches.some(isCopy));
      return { mirror, file: segment?.file, copy: segment?.batches.find(isCopy) };
    });
    if (!partition || !leader || batch === null || copies.some(({ copy }) => copy === undefined)) {
      return this.#later(1000, () => this.#destroyAllCopies());
    }
    partition.written.note(leader, leader.start);
    for (let at = 0; at < batch.count; at++) partition.noteDestroyed({ ...batch, offset: batch.baseOffset + at });
    for (const { mirror, file, copy } of copies) {
      if (file === undefined || copy === undefined) continue;
      const content = withFlippedBit(file, copy);
      const slot = this.#cluster.brokers[mirror.broker] as BrokerSlot;
      slot.volume.writeBack(mirror.folder);
      this.#model.record({ mirror, contentAfter: (one) => (one === file ? content : one.content) });
      this.#apply(slot, file, { description: `loses offset ${batch.baseOffset}, as all replicas do`, content });
    }
  }

  /** An administrator skips the reported offsets that have no intact copy. The ledger judges the committed ones. */
  #skipDestroyed(): void {
    for (const partition of this.#partitions) {
      const topic = this.#cluster.oracle.facts.nameOf(partition.topicId);
      const reported = partition.row?.damaged?.flatMap(({ unavailable = [] }) => unavailable) ?? [];
      if (reported.length === 0) continue;
      // No committed record of a coordinator may be skipped.
      if (isInternalTopic(topic) && reported.some(({ from }) => from < partition.committed.length)) continue;
      noteDestroyed(partition);
      if (partition.destroyed.size === 0) continue;
      this.#client.admin({ kind: "skipDamaged", topic, partition: partition.partition as never, validateOnly: false });
    }
    this.#later(SKIP_RETRY_MS, () => this.#skipDestroyed());
  }
}

/** A leader may have damaged records that the other replicas have truncated, for example as uncommitted. */
function noteDestroyed(partition: PartitionFacts): void {
  const { row } = partition;
  if (row === null) return;
  for (const { from, to } of unreadableRanges(row)) {
    for (let offset = from; offset < to; offset++) {
      const leaderEpoch = partition.damage.get(row.leader)?.epochOfMissing(offset);
      if (leaderEpoch === undefined || offset < (partition.remote?.end ?? 0)) continue;
      const place = { offset, leaderEpoch };
      if (!partition.wasDeleted(place) && holdersOf(partition, place).length === 0) partition.noteDestroyed(place);
    }
  }
}
