import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import type { CoordinatorLog, StoredRecord } from "../../../coordination/coordinator-log.ts";
import type { CoordinatorPorts } from "../../../coordination/coordinator-partition.ts";
import { KeyedPartition } from "../../../coordination/keyed-partition.ts";
import type { ShareKey } from "../delivery/share-state-store.ts";
import { snapshotRecord, updateRecord } from "./share-records.ts";
import { decide, type ShareEvent, type ShareState } from "./share-state.ts";
import { KnownShares, nameOfShare, shareBytes, StoredShares } from "./stored-shares.ts";

export interface ShareStatePorts extends CoordinatorPorts {
  /** After this many updates of a state, a snapshot is written. */
  updatesMax(): number;
  /** Whether the topic with this id was deleted. */
  isDeleted(topicId: TopicId): boolean;
}

export interface ShareAnswer {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  /** The state after the request. Null if the partition has no state, and with an error. */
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
 * The states in one partition of `__share_group_state`, while this broker leads it in one leader epoch. A state changes
 * as soon as its record is in the leader's log: only this coordinator writes there, so an uncommitted record is either
 * committed later or lost with this coordinator. A response waits until the state that it reports is committed.
 */
export class ShareStatePartition extends KeyedPartition<ShareStatePorts, StoredShares> {
  protected override readonly stateName = "share group state";
  protected override readonly unreadMessage = "cannot read some share group state records; keeping them unchanged";
  /** Memory that is reserved for changes which are not in the log yet. */
  #reservedBytes = 0;
  #shares = new KnownShares();
  #waiting: Request[] = [];
  #isDue = false;

  override get memoryBytes(): number {
    return this.#shares.memoryBytes + this.#reservedBytes;
  }

  /** Concurrent requests share one batch of the log. */
  ask(key: ShareKey, event: ShareEvent, reply: (answer: ShareAnswer) => void): void {
    if (this.hasEnded) return reply(refusal(kafkaErrors.NOT_COORDINATOR));
    if (this.log === null) return reply(refusal(kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS));
    this.#waiting.push({ key, name: nameOfShare(key), event, reply });
    this.#decideSoon();
  }

  /** Deletes the states of topics that no longer exist. */
  forget(): void {
    for (const { key } of this.#shares.values()) {
      if (this.ports.isDeleted(key.topicId)) this.ask(key, { kind: "delete" }, () => {});
    }
  }

  #decideSoon(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.ports.clock.soon(() => this.log?.inTurn(() => this.#decideAll()));
  }

  /** Decides one request per state and round, because a state changes only once its record is in the log. */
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
    const log = this.log;
    if (log === null || this.hasEnded) return reply(refusal(kafkaErrors.NOT_COORDINATOR));
    const state = this.#shares.get(name);
    const nowMs = this.ports.clock.now();
    const decision = decide(state, event, { nowMs, updatesMax: this.ports.updatesMax() });
    if (decision.kind === "refused")
      return this.#replyFromMemory(log, () => reply({ ...decision, state: null }), reply);
    const answer = (result: ShareState | null) => (errorCode: number) =>
      reply(errorCode === 0 ? { errorCode, errorMessage: null, state: result } : refusal(errorCode));
    if (decision.kind === "asked") return this.#replyFromMemory(log, () => answer(state)(0), reply);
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
      onCommitted: () => this.rewriteIfDue(),
    });
  }

  #memoryProblem(of: { state: ShareState | null; next: ShareState | null; growth: number }): number {
    const { memory } = this.ports;
    if (of.next === null) return 0;
    if (of.state === null) return memory.admitsNew(of.growth) ? 0 : kafkaErrors.GROUP_MAX_SIZE_REACHED;
    const isAdmitted = of.next.batches.length <= BATCHES_ALWAYS_ADMITTED || memory.admitsToLimit(of.growth);
    // The leader retries: batches merge when the records between them are acknowledged.
    return isAdmitted ? 0 : kafkaErrors.COORDINATOR_NOT_AVAILABLE;
  }

  /** A response without a write needs every earlier record to be committed, and no newer coordinator to exist. */
  #replyFromMemory(log: CoordinatorLog, respond: () => void, reply: Request["reply"]): void {
    log.whenAllCommitted((errorCode) => {
      if (errorCode !== 0) return reply(refusal(codeOfWait(errorCode)));
      this.whenNewest((problem) => (problem === 0 ? respond() : reply(refusal(problem))));
    });
  }

  protected override *currentRecords(): Generator<StoredRecord> {
    const nowMs = this.ports.clock.now();
    for (const { key, state } of this.#shares.values()) yield snapshotRecord(key, state, nowMs);
  }

  protected override abandonRequests(): void {
    for (const { reply } of this.#waiting.splice(0)) reply(refusal(kafkaErrors.NOT_COORDINATOR));
  }

  protected override newStored(): StoredShares {
    return new StoredShares();
  }

  protected override restore(stored: StoredShares): void {
    this.#shares = stored.shares;
    this.forget();
  }
}

const refusal = (errorCode: number): ShareAnswer => ({ errorCode, errorMessage: null, state: null });

/** Translates the replica's error code from `whenAllCommitted` into a coordinator's error code. */
function codeOfWait(errorCode: number): number {
  if (errorCode === 0) return 0;
  return errorCode === kafkaErrors.NOT_LEADER_OR_FOLLOWER
    ? kafkaErrors.NOT_COORDINATOR
    : kafkaErrors.COORDINATOR_NOT_AVAILABLE;
}
