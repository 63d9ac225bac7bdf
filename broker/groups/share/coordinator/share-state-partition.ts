import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { LeaderEpoch, TopicId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { StatePool } from "../../../client-state/state-pool.ts";
import { CoordinatorLog, type StoredRecord } from "../../../coordination/coordinator-log.ts";
import { type CoordinatorReplica, readCommitted, whenNotReplaced } from "../../../coordination/coordinator-replica.ts";
import { type LoadMeter, loadWhenReady } from "../../../coordination/loading.ts";
import { LogRewrite } from "../../../coordination/log-rewrite.ts";
import type { Deadlines } from "../../../replication/deadlines.ts";
import type { ShareKey } from "../delivery/share-state-store.ts";
import { snapshotRecord, updateRecord } from "./share-records.ts";
import { decide, type ShareEvent, type ShareState } from "./share-state.ts";
import { KnownShares, nameOfShare, shareBytes, StoredShares } from "./stored-shares.ts";

export interface ShareStatePorts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly deadlines: Deadlines;
  readonly memory: StatePool;
  /** A partition smaller than this is never rewritten. */
  rewriteBytesMin(): number;
  /** After so many updates of a state, all of it is written once more. */
  updatesMax(): number;
  /** A topic that was deleted, and will never be there again. */
  isDeleted(topicId: TopicId): boolean;
}

export interface ShareAnswer {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  /** What holds after the request; null when nothing is known of the partition, and in refusals. */
  readonly state: ShareState | null;
}

/** Members can acknowledge records even at the limit, unless they leave more gaps than this. */
const BATCHES_ALWAYS_ADMITTED = 4;

interface Request {
  readonly key: ShareKey;
  readonly name: string;
  readonly event: ShareEvent;
  readonly reply: (answer: ShareAnswer) => void;
}

/**
 * The states in one partition of `__share_group_state`, while this broker leads it in one leader epoch. A state is what
 * this broker's log says: nobody else writes there, so a record that is not committed yet either will be, or goes with
 * this coordinator. An answer waits until what it tells is committed.
 */
export class ShareStatePartition {
  readonly epoch: LeaderEpoch;
  readonly #index: number;
  /** Memory that is reserved for changes which are not in the log yet. */
  #reservedBytes = 0;
  readonly #ports: ShareStatePorts;
  readonly #replica: () => CoordinatorReplica | undefined;
  #shares = new KnownShares();
  #unread: readonly StoredRecord[] = [];
  #waiting: Request[] = [];
  #isDue = false;
  #log: CoordinatorLog | null = null;
  #rewrite: LogRewrite | null = null;
  #hasEnded = false;

  constructor(
    ports: ShareStatePorts,
    of: { index: number; epoch: LeaderEpoch; replica: () => CoordinatorReplica | undefined },
  ) {
    this.#ports = ports;
    this.#index = of.index;
    this.epoch = of.epoch;
    this.#replica = of.replica;
  }

  get isLoaded(): boolean {
    return this.#log !== null && !this.#hasEnded;
  }

  get memoryBytes(): number {
    return this.#shares.memoryBytes + this.#reservedBytes;
  }

  /** Reads the states, as soon as the replica is ready for it. */
  load(): void {
    loadWhenReady(this.#ports, {
      what: "share group state",
      index: this.#index,
      epoch: this.epoch,
      isWanted: () => !this.#hasEnded,
      replica: this.#replica,
      read: (replica, meter) => this.#read(replica, meter),
    });
  }

  /** Another broker leads the partition, or this one stops. */
  end(): void {
    this.#hasEnded = true;
    this.#ports.memory.remove(this);
    this.#rewrite?.stop();
    for (const { reply } of this.#waiting.splice(0)) reply(refusal(kafkaErrors.NOT_COORDINATOR));
  }

  /** Requests that come together go into one batch of the log. */
  ask(key: ShareKey, event: ShareEvent, reply: (answer: ShareAnswer) => void): void {
    if (this.#hasEnded) return reply(refusal(kafkaErrors.NOT_COORDINATOR));
    if (this.#log === null) return reply(refusal(kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS));
    this.#waiting.push({ key, name: nameOfShare(key), event, reply });
    this.#decideSoon();
  }

  /** Deletes what groups have done in topics that no longer exist. */
  forget(): void {
    for (const { key } of this.#shares.values()) {
      if (this.#ports.isDeleted(key.topicId)) this.ask(key, { kind: "delete" }, () => {});
    }
  }

  #decideSoon(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#ports.clock.soon(() => this.#log?.inTurn(() => this.#decideAll()));
  }

  /** One request for each state: what a record changes is known only once it is in the log. */
  #decideAll(): void {
    this.#isDue = false;
    const taken = new Set<string>();
    const later: Request[] = [];
    for (const request of this.#waiting.splice(0)) {
      if (taken.has(request.name)) later.push(request);
      else this.#decide(request);
      taken.add(request.name);
    }
    if (later.length === 0) return;
    this.#waiting.push(...later);
    this.#decideSoon();
  }

  #decide({ key, name, event, reply }: Request): void {
    const log = this.#log;
    if (log === null || this.#hasEnded) return reply(refusal(kafkaErrors.NOT_COORDINATOR));
    const state = this.#shares.get(name);
    const nowMs = this.#ports.clock.now();
    const decision = decide(state, event, { nowMs, updatesMax: this.#ports.updatesMax() });
    if (decision.kind === "refused") return this.#whenNewest(log, () => reply({ ...decision, state: null }), reply);
    const answer = (told: ShareState | null) => (errorCode: number) =>
      reply(errorCode === 0 ? { errorCode, errorMessage: null, state: told } : refusal(errorCode));
    if (decision.kind === "asked") return this.#whenNewest(log, () => answer(state)(0), reply);
    const { next, update } = decision;
    const growth = shareBytes(key, next) - shareBytes(key, state);
    const problem = this.#memoryProblem({ state, next, growth });
    if (problem !== 0) return reply(refusal(problem));
    let reservedBytes = Math.max(0, growth);
    this.#reservedBytes += reservedBytes;
    const release = (): void => {
      this.#reservedBytes -= reservedBytes;
      reservedBytes = 0;
    };
    const done = (errorCode: number): void => {
      release();
      answer(next)(errorCode);
    };
    const record =
      next === null || update === null ? snapshotRecord(key, next, nowMs) : updateRecord(key, update, next);
    log.append([record], done, {
      onAppended: () => {
        release();
        this.#shares.set(name, key, next);
      },
      onCommitted: () => this.#rewrite?.look(),
    });
  }

  #memoryProblem(of: { state: ShareState | null; next: ShareState | null; growth: number }): number {
    const { memory } = this.#ports;
    if (of.next === null) return 0;
    if (of.state === null) return memory.admitsNew(of.growth) ? 0 : kafkaErrors.GROUP_MAX_SIZE_REACHED;
    const isAdmitted = of.next.batches.length <= BATCHES_ALWAYS_ADMITTED || memory.admitsToLimit(of.growth);
    // The leader retries: batches merge when the records between them are acknowledged.
    return isAdmitted ? 0 : kafkaErrors.COORDINATOR_NOT_AVAILABLE;
  }

  /** Answers from memory: everything that is known has to be committed, and nobody else may know more. */
  #whenNewest(log: CoordinatorLog, tell: () => void, reply: Request["reply"]): void {
    log.whenAllCommitted((errorCode) => {
      if (errorCode !== 0) return reply(refusal(codeOfWait(errorCode)));
      whenNotReplaced(this.#replica(), this.epoch, (problem) => (problem === 0 ? tell() : reply(refusal(problem))));
    });
  }

  /** The records that the next coordinator needs: one for each state, and those that this version cannot read. */
  *#standing(): Generator<StoredRecord> {
    const nowMs = this.#ports.clock.now();
    for (const { key, state } of this.#shares.values()) yield snapshotRecord(key, state, nowMs);
    yield* this.#unread;
  }

  async #read(replica: CoordinatorReplica, meter: LoadMeter): Promise<void> {
    const { clock, logger, rewriteBytesMin: bytesMin } = this.#ports;
    const stored = new StoredShares();
    const isWanted = (): boolean => !this.#hasEnded;
    const onProgress = (part: number): void => meter.hold(stored.shares.memoryBytes, stored.shares.memoryBytes / part);
    if (!(await readCommitted(replica, { clock, isWanted, onProgress, take: (chunks) => stored.apply(chunks) })))
      return;
    meter.hold(0, 0);
    this.#ports.memory.add(this);
    this.#shares = stored.shares;
    this.#unread = [...stored.unread.values()];
    if (this.#unread.length > 0) {
      logger.error("cannot read some share group state records; keeping them unchanged", {
        records: this.#unread.length,
      });
    }
    this.#log = new CoordinatorLog(replica, clock, this.epoch);
    const ports = { clock, logger, bytesMin, standing: () => this.#standing() };
    this.#rewrite = new LogRewrite(ports, this.#log, { replica, loadedBytes: stored.sizeBytes });
    this.forget();
  }
}

const refusal = (errorCode: number): ShareAnswer => ({ errorCode, errorMessage: null, state: null });

/** `whenAllCommitted` speaks of the replica; the client asked a coordinator. */
function codeOfWait(errorCode: number): number {
  if (errorCode === 0) return 0;
  return errorCode === kafkaErrors.NOT_LEADER_OR_FOLLOWER
    ? kafkaErrors.NOT_COORDINATOR
    : kafkaErrors.COORDINATOR_NOT_AVAILABLE;
}
