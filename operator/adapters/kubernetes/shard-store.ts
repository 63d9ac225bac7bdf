import { assert } from "#base/assert.ts";
import type { Clock } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import { Semaphore } from "#base/semaphore.ts";
import { isSameVersion } from "#contract/rows.ts";
import { apply } from "../../../controller/machine/apply.ts";
import { FIRST_VERSION, storedOf } from "../../../controller/machine/state.ts";
import type {
  CommitOutcome,
  Loaded,
  MetadataStore,
  StoreWrite,
  Written,
} from "../../../controller/store/metadata-store.ts";
import { checkedText, decodeRoot, type Head, type RootData, versionOf } from "./shard-codec.ts";
import { needsFence } from "./shard-fencing.ts";
import { entriesOf, jsonBytes } from "./shard-journal.ts";
import { type Plan, type Revision, ShardLayout, specOf, writtenOf } from "./shard-layout.ts";
import { SHARD_LIMITS, type ShardLimits } from "./shard-limits.ts";
import { lost, rootName, type ShardObjects, valueOf } from "./shard-objects.ts";
import { readShards } from "./shard-reading.ts";
import { rowCountOf, sizeOfRow } from "./shard-rows.ts";
import { isRefusal, type PutOutcome, ShardWriter, type ShardWriterOptions } from "./shard-writer.ts";

/** Objects that are written at the same time while a commit waits for them. A checkpoint writes one at a time. */
const WRITES_MAX = 8;
/** Of one topic's row, and of the settings of all brokers: elections must always fit beside them. */
const SETTINGS_BYTES_MAX = 400_000;
/** A commit with a larger entry, such as thousands of ACLs, is written to the shards, which share the rows out. */
const ENTRY_BYTES_MAX = 400_000;
/** A checkpoint that was refused goes on after this. */
const REFUSED_MS = 30_000;
/** Emptying the journal of so many shards delays the next controller by a second at most. */
const QUICK_SHARDS_MAX = 25;

export interface ShardStorePorts {
  readonly objects: ShardObjects;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface ShardStoreOptions extends ShardWriterOptions {
  /** A person says to go on with whatever is left. */
  readonly isRecovering?: boolean;
  /** The cluster has had metadata: without a root the store is lost, not new. */
  readonly mustExist?: boolean;
  readonly limits?: ShardLimits;
}

/** A plan that is being carried out. It is kept until its outcome is known, and goes on where it stopped. */
interface Pending {
  readonly next: Revision;
  readonly plan: Plan;
  needsFence: boolean;
}

/**
 * The controller's state in `MetadataShard` objects (docs/adr/0010). The write of the root makes a commit count. Small
 * metadata is written to its shards first. Larger metadata has a journal, which checkpoints carry into the shards.
 */
export class ShardStore implements MetadataStore {
  readonly #ports: ShardStorePorts;
  readonly #options: ShardStoreOptions & { readonly limits: ShardLimits };
  /** One plan at a time. */
  readonly #turn = new Semaphore(1);
  #loaded: { readonly layout: ShardLayout; readonly writer: ShardWriter } | null = null;
  #pending: Pending | null = null;
  /** This store has taken over, and knows of no successor. */
  #isInCharge = false;
  #isClosed = false;
  #checkpointing: Promise<void> | null = null;
  #checkpointNotBeforeMs = 0;
  /** What has gone wrong between two commits. The controller's next call throws it. */
  #failure: { readonly error: unknown } | null = null;
  #attempts = 0;
  #refusal = "";

  constructor(ports: ShardStorePorts, options: ShardStoreOptions) {
    this.#ports = ports;
    this.#options = { limits: SHARD_LIMITS, ...options };
  }

  /** Of the root object. A restore gives it another one. */
  get uid(): string {
    return this.#loaded?.writer.rootUid ?? "";
  }

  /** A Cluster that adopts retained MetadataShards is no copy, so the Cluster's uid is not a part of it. */
  get identity(): string {
    return this.uid;
  }

  load(): Promise<Loaded> {
    return this.#turn.pass(async () => {
      await this.#dropCheckpoint();
      const read = await readShards(this.#ports, this.#options);
      this.#loaded = {
        layout: new ShardLayout(read, { ...this.#options, nextAttempt: this.#nextAttempt }),
        writer: new ShardWriter(this.#ports.objects, this.#options, read),
      };
      this.#pending = null;
      this.#isInCharge = false;
      this.#failure = null;
      const { newest, recent, root } = read;
      return { ...writtenOf(newest), state: storedOf(newest.state), recent, claimedEpoch: root?.spec.controllerEpoch };
    });
  }

  async newest(): Promise<Written> {
    if (this.#failure !== null) throw this.#failure.error;
    const name = rootName(this.#options.cluster);
    const hadRoot = this.#loaded?.writer.hasRoot === true;
    const root = valueOf(await this.#ports.objects.get(name));
    if (root === null && hadRoot) throw lost(name);
    if (root === null) return { version: FIRST_VERSION, writer: "" };
    const { fence, version, committer } = decodeRoot(root);
    // Another controller is taking over: its epoch is used, and nothing was committed under it yet.
    const isTakingOver = fence.epoch > version[0] || fence.writer !== committer;
    return { version: versionOf(isTakingOver ? [fence.epoch, -1] : version), writer: fence.writer };
  }

  commit(write: StoreWrite): Promise<CommitOutcome> {
    return this.#turn.pass(async () => {
      if (this.#failure !== null) throw this.#failure.error;
      const outcome = await this.#commit(write);
      if (outcome !== "done") return outcome;
      if (this.#isClosed) return "committed";
      this.#goOnWithCheckpoint();
      return "committed";
    });
  }

  /** Empties the journal if that is quick, so that the next controller has none to replay. */
  async handOn(): Promise<void> {
    if (!this.#isInCharge || !this.#usesJournal) return;
    // A commit that is under way may begin the journal.
    await this.#turn.pass(async () => {});
    if (!this.#layout.hasJournal) return;
    const isQuick = rowCountOf(this.#layout.newest.state) <= QUICK_SHARDS_MAX * this.#options.limits.shardRowsMax;
    if (isQuick) await this.#emptyJournal();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    // In its turn: a commit that is under way must not take the page that the checkpoint is writing.
    void this.#turn.pass(() => this.#dropCheckpoint());
  }

  get #layout(): ShardLayout {
    assert(this.#loaded !== null, "the store is loaded before it is written");
    return this.#loaded.layout;
  }

  get #writer(): ShardWriter {
    assert(this.#loaded !== null, "the store is loaded before it is written");
    return this.#loaded.writer;
  }

  readonly #nextAttempt = (): number => ++this.#attempts;

  async #commit(write: StoreWrite): Promise<PutOutcome> {
    const pending = this.#pending;
    if (pending !== null) {
      const outcome = await this.#carryOut(pending);
      // Otherwise it was emptying the journal.
      if (isSameVersion(pending.next.state.version, write.version)) return outcome;
      if (outcome === "unknown" || outcome === "conflict") return outcome;
    }
    const { state } = this.#layout.newest;
    if (!isSameVersion(state.version, write.expected)) return "conflict";
    const next = { state: apply(state, write.changes, write.version), writer: write.writer };
    // What brokers kept is stored whatever it is: without it nothing could be decided.
    const refused = this.#isInCharge ? this.#objectionTo(write, next) : null;
    if (refused !== null) return { refused };
    const plan = this.#usesJournal ? this.#planEntries(write, next) : null;
    return plan === null ? this.#writeShards(next) : this.#begin(next, plan);
  }

  #objectionTo({ changes }: StoreWrite, next: Revision): string | null {
    const { state } = this.#layout.newest;
    const isOvergrown = (after: object, before: object = {}): boolean =>
      sizeOfRow("", after) > Math.max(SETTINGS_BYTES_MAX, sizeOfRow("", before));
    const hasTooMuch = changes.some((change) =>
      change.kind === "topic"
        ? isOvergrown(change.row, state.topics.get(change.row.topicId))
        : change.kind === "brokerConfig" && isOvergrown([...next.state.brokerConfigs], [...state.brokerConfigs]),
    );
    return hasTooMuch ? TOO_MUCH : null;
  }

  /** A takeover goes on as it finds the store, and so has no shard to write. */
  get #usesJournal(): boolean {
    return this.#layout.hasJournal || (this.#isInCharge && !this.#layout.isSmall);
  }

  #planEntries(write: StoreWrite, next: Revision): Plan | null {
    const entries = entriesOf(write);
    if (entries.some((entry) => jsonBytes(entry) > ENTRY_BYTES_MAX)) return null;
    return this.#layout.planEntries(next, entries, (name) => this.#writer.hasPart(name));
  }

  async #writeShards(next: Revision): Promise<PutOutcome> {
    await this.#dropCheckpoint();
    return this.#begin(next, this.#layout.planShards(next));
  }

  #begin(next: Revision, plan: Plan): Promise<PutOutcome> {
    this.#pending = { next, plan, needsFence: !this.#isInCharge && needsFence(plan.parts.size) };
    return this.#carryOut(this.#pending);
  }

  async #carryOut(pending: Pending): Promise<PutOutcome> {
    const { next, plan } = pending;
    let outcome = pending.needsFence ? await this.#putRoot(this.#layout.head(), next) : "done";
    if (outcome === "done") {
      pending.needsFence = false;
      outcome = await this.#writer.putParts(plan.parts, WRITES_MAX);
      // A quota may forbid another page. The shards are there already.
      if (isRefusal(outcome) && "journal" in plan.head) {
        this.#complain(outcome.refused);
        return this.#writeShards(next);
      }
    }
    if (outcome === "done") outcome = await this.#putRoot(plan.head, next);
    if (outcome === "unknown") return outcome;
    if (isRefusal(outcome)) this.#complain(outcome.refused);
    else this.#isInCharge = outcome === "done";
    if (outcome === "done") plan.adopt();
    this.#pending = null;
    return outcome;
  }

  #putRoot(head: Head, by: Revision): Promise<PutOutcome> {
    const root: RootData = { ...head, fence: { epoch: by.state.version.controllerEpoch, writer: by.writer } };
    return this.#writer.putRoot(specOf("Root", writtenOf(by), checkedText(root)));
  }

  /** It runs beside further commits. When a write fails, the next commit has it go on. */
  #goOnWithCheckpoint(): void {
    const { clock } = this.#ports;
    if (this.#checkpointing !== null || clock.monotonic() < this.#checkpointNotBeforeMs) return;
    const parts = this.#layout.checkpointParts();
    if (parts === null) return;
    const onOutcome = (outcome: PutOutcome): void => {
      this.#checkpointing = null;
      if (!isRefusal(outcome)) return;
      this.#complain(outcome.refused);
      this.#checkpointNotBeforeMs = clock.monotonic() + REFUSED_MS;
    };
    this.#checkpointing = this.#writer.putParts(parts, 1).then(onOutcome, this.#fail);
  }

  async #dropCheckpoint(): Promise<void> {
    this.#loaded?.layout.dropCheckpoint();
    await this.#checkpointing;
    this.#checkpointing = null;
  }

  /** The version stays the same. A commit whose outcome is unknown is left to the controller, which repeats it. */
  #emptyJournal(): Promise<void> {
    const emptying = this.#turn.pass(async () => {
      const { newest, hasJournal } = this.#layout;
      const pending = this.#pending;
      if (!this.#isInCharge || !hasJournal || (pending !== null && pending.next !== newest)) return;
      const outcome = await (pending === null ? this.#writeShards(newest) : this.#carryOut(pending));
      if (outcome === "done") this.#ports.logger.info("metadata journal cleared");
    });
    return emptying.catch(this.#fail);
  }

  readonly #fail = (error: unknown): void => {
    this.#failure ??= { error };
  };

  #complain(reason: string): void {
    if (this.#refusal !== reason) this.#ports.logger.error("the API server rejected a metadata write", { reason });
    this.#refusal = reason;
  }
}

const TOO_MUCH = "the settings are too large to store with the cluster's other metadata; shorten or remove some";
