import { kafkaErrors } from "#base/error-codes.ts";
import type { LeaderEpoch } from "#base/ids.ts";
import type { Deadline } from "../../replication/deadlines.ts";
import type { Admission } from "../../groups/share/delivery/last-attempts.ts";
import type { AcquiredRecords } from "../../groups/share/delivery/share-partition-state.ts";
import type { SharePartition, ShareRead } from "../../groups/share/delivery/share-partition.ts";
import type {
  SessionPartition,
  ShareMember,
  ShareSession,
  ShareSessionUser,
} from "../../groups/share/delivery/share-sessions.ts";
import { type ShareFetchRequest, type ShareFetchResponse, shareFetch } from "#protocol/apis/78-share-fetch.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler, REREAD_MS } from "../handler.ts";
import { sizeOf } from "../records/fetched-batches.ts";
import { findLeader, topicByIdFor } from "../shared/leaders.ts";
import {
  acknowledgeAll,
  CLOSING_EPOCH,
  continuedSession,
  isRefusal,
  OPENING_EPOCH,
  refusal,
  type ShareRefusal,
  shareMemberOf,
} from "./share-calls.ts";
import { ShareAnswer } from "./share-answer.ts";

/*
 * ShareFetch: 1–2.
 *
 * Behaviour: gives a member of a share group records that no other member has. Acknowledgements in the request are
 * stored meanwhile, and the answer tells of both. Batches are sent whole; `acquiredRecords` says which of their records
 * are the member's. Records that are in memory go to the socket without a copy.
 *
 * A request that finds nothing waits until another partition of its session has something, or until max.wait is over.
 * Each change wakes one member, which takes what there is and wakes the next if something is left.
 *
 * A record on its last attempt is the only record that its member holds from this broker (`last-attempts.ts`).
 *
 * A session has the partitions that its member reads. It ends with the connection that opened it, or with session epoch
 * −1: then others get the member's records. A request that renews locks fetches nothing (KIP-1222).
 */

/** One partition gives at most so much to one request, so that several take part. */
const PARTITION_BYTES_MAX = 1024 * 1024;
/** A request with too few records for `minBytes` waits for more at most this part of the time that its locks last. */
const LOCK_PART = 0.25;
/** Members name partitions that do not exist for a moment, when a topic was just created or deleted. */
const UNKNOWN_PARTITIONS_MAX = 1000;
/** `shareAcquireMode`: not one record more than `maxRecords`. */
const RECORD_LIMIT = 1;
const NO_MEMORY = refusal(kafkaErrors.SHARE_SESSION_LIMIT_REACHED, "the broker has no memory for more share sessions");
const ANY_EPOCH = -1 as LeaderEpoch;

/** A request that looks for records in the partitions of its session. */
class ShareFetching implements ShareSessionUser {
  readonly #request: ShareFetchRequest;
  readonly #call: Call<ShareFetchResponse>;
  readonly #broker: BrokerContext;
  readonly #session: ShareSession;
  readonly #answer: ShareAnswer;
  readonly #onDone: () => void;
  /** The limit of the request, its quota and the broker's config. */
  readonly #allowedBytes: number;
  /** The size for which the request has waited for memory; 0 if it has not waited. */
  #reservedBytes = 0;
  #isWaitingForMemory = false;
  /** The limit of the current poll. */
  #bytesMax = 0;
  #bytes = 0;
  #records = 0;
  readonly #served = new Set<SessionPartition>();
  /** Partitions that have changed since this request came. */
  readonly #told = new Set<SessionPartition>();
  /** Those of them that were not looked at since. */
  #changed: SessionPartition[] = [];
  /** The answer is due with what there is. */
  #isDue = false;
  /** The request has read from disk. While it waits, it is charged only for the records that it holds. */
  #isCharged = false;
  /** The member must acknowledge its records before it gets more. */
  #isPaused = false;
  #isLooking = false;
  #isOver = false;
  #deadline: Deadline | null = null;
  /** Ends the wait early, so that the member can send its acknowledgements. */
  #earlyDeadline: Deadline | null = null;

  constructor(
    request: ShareFetchRequest,
    on: { call: Call<ShareFetchResponse>; broker: BrokerContext; session: ShareSession; answer: ShareAnswer },
    onDone: () => void,
  ) {
    this.#request = request;
    this.#call = on.call;
    this.#broker = on.broker;
    this.#session = on.session;
    this.#answer = on.answer;
    this.#onDone = onDone;
    const quotaBytes = on.call.quotaCharge?.bytesToFetch() ?? Number.POSITIVE_INFINITY;
    const ownMax = Math.min(on.broker.config().fetchMaxBytes, on.broker.memory.fetchBytesMax);
    this.#allowedBytes = Math.max(0, Math.min(request.maxBytes, ownMax, quotaBytes));
  }

  start(): void {
    // An arrow function here would keep the answer until the whole heap is collected (docs/adr/0009).
    this.#call.onGone = this.#end.bind(this);
    this.#call.onHurry = this.hurry.bind(this);
    this.#session.user = this;
    const { maxWaitMs } = this.#request;
    const { shareRecordLockDurationMs } = this.#broker.groupConfig(this.#session.member.group);
    const waitMs = Math.min(maxWaitMs, shareRecordLockDurationMs * LOCK_PART);
    if (waitMs > 0 && this.#allowedBytes > 0) this.#deadline = this.#broker.deadlines.after(waitMs, () => this.hurry());
    else this.#isDue = true;
    this.#look([...this.#session.due]);
  }

  hurry(): void {
    this.#isDue = true;
    // A closed session must acquire no more records, because no client would release them.
    if (!this.#isLooking || this.#session.isClosed) this.#finish();
  }

  onMemoryGranted(): void {
    if (this.#isOver) return;
    this.#isWaitingForMemory = false;
    this.#deadline = this.#broker.deadlines.after(REREAD_MS, () => this.hurry());
    this.#changed = [];
    this.#look([...this.#session.due]);
  }

  onChange(partition: SessionPartition): boolean {
    if (this.#isOver || this.#isWaitingForMemory || this.#isPaused) return false;
    this.#told.add(partition);
    this.#changed.push(partition);
    if (this.#changed.length > 1) return true;
    // Records that are committed in the same turn come along.
    this.#broker.clock.soon(() => {
      if (!this.#isLooking && !this.#isOver && !this.#isWaitingForMemory) this.#lookAgain();
    });
    return true;
  }

  #lookAgain(): void {
    const changed = this.#changed;
    this.#changed = [];
    this.#look(changed);
  }

  #look(partitions: readonly SessionPartition[]): void {
    const memoryBytes = this.#reservedBytes || this.#call.recordBytesMax?.(this.#request.minBytes);
    this.#bytesMax = Math.min(this.#allowedBytes, memoryBytes ?? this.#allowedBytes);
    this.#isLooking = true;
    this.#lookAt(partitions).catch((error: unknown) => {
      this.#end();
      this.#call.fail(error);
    });
  }

  /** Goes on in the same turn while records are in memory. */
  async #lookAt(partitions: readonly SessionPartition[]): Promise<void> {
    for (const partition of partitions) {
      if (this.#isFull || this.#isPaused) break;
      if (this.#served.has(partition)) continue;
      const share = this.#shareOf(partition);
      if (share === null) continue;
      let canRead = true;
      while (canRead && !this.#served.has(partition)) {
        const admission = this.#session.lastAttempts.admit(share);
        if (admission === "skip" || admission === "pause") {
          this.#leaveToOthers(share, admission);
          break;
        }
        const read = share.read(Math.min(PARTITION_BYTES_MAX, this.#bytesMax - this.#bytes), admission === "records");
        if (read === null) {
          this.#session.rest(partition, share);
          break;
        }
        this.#isCharged ||= read instanceof Promise;
        if (read instanceof Promise) this.#call.expectResponse(this.#bytes + PARTITION_BYTES_MAX);
        const result = read instanceof Promise ? await read : read;
        // Another member may get it.
        if (this.#isOver) return share.passOn();
        if (read instanceof Promise && !this.#mayTake(share, admission)) continue;
        const sizeBytes = this.#bytes + (result.result.kind === "records" ? sizeOf(result.result.chunks) : 0);
        if (this.#call.reserveResponse?.(sizeBytes, this) === false) return this.#waitForMemory(share, sizeBytes);
        canRead = this.#take(partition, share, result);
      }
    }
    this.#isLooking = false;
    if (this.#isDue || this.#isEnough) return this.#finish();
    if (this.#isCharged) this.#call.expectResponse(this.#bytes);
    if (this.#changed.length > 0) this.#lookAgain();
  }

  /** A request waits only if it has acquired nothing. Other members may acquire the records meanwhile. */
  #waitForMemory(share: SharePartition, sizeBytes: number): void {
    this.#isLooking = false;
    this.#isWaitingForMemory = true;
    share.passOn();
    if (this.#bytes > 0) return this.#finish();
    for (const partition of this.#told) partition.share?.passOn();
    this.#reservedBytes = sizeBytes;
    this.#deadline?.cancel();
    this.#call.expectResponse(0);
  }

  /** While the disk was read, another request of the member may have acquired records. */
  #mayTake(share: SharePartition, admission: Admission): boolean {
    return this.#session.lastAttempts.admit(share) === admission;
  }

  /** The partition stays due. After a pause it is the first that the member's next request reads. */
  #leaveToOthers(share: SharePartition, admission: "skip" | "pause"): void {
    share.passOn();
    this.#earlyDeadline ??= this.#broker.deadlines.after(this.#session.lastAttempts.nextWaitMs(), () => this.hurry());
    if (admission === "skip") return;
    this.#isPaused = true;
    for (const partition of this.#told) partition.share?.passOn();
  }

  get #isFull(): boolean {
    return this.#records >= this.#request.maxRecords || this.#bytes >= this.#bytesMax;
  }

  get #isEnough(): boolean {
    return this.#isFull || (this.#bytes > 0 && this.#bytes >= this.#request.minBytes) || this.#answer.hasNewError;
  }

  /** The partition as the group reads it here; null when this broker does not lead it. */
  #shareOf(partition: SessionPartition): SharePartition | null {
    const { topicId, index } = partition;
    const target = topicByIdFor({ broker: this.#broker, call: this.#call, operation: "READ" }, topicId);
    const found = findLeader(this.#broker, target, { partition: index, leaderEpoch: ANY_EPOCH });
    if (found.kind === "refused") {
      this.#answer.refuse(partition, found.errorCode);
      return null;
    }
    partition.toldError = 0;
    if (partition.share === null || partition.share.isOver) {
      const { table } = this.#broker.shareSessions;
      const key = { group: this.#session.member.group, topicId, partition: index };
      // The partition stays due, so the next request tries again. Clients know no retriable error for this.
      if (!table.admits(key)) return null;
      this.#session.join(partition, table.join(key, found.replica));
    }
    return partition.share;
  }

  /** False when the partition cannot be read. */
  #take(partition: SessionPartition, share: SharePartition, read: ShareRead): boolean {
    const { maxRecords, batchSize, shareAcquireMode } = this.#request;
    const delivery = share.deliver(read, {
      memberId: this.#session.member.memberId,
      recordsMax: maxRecords - this.#records,
      isStrict: shareAcquireMode === RECORD_LIMIT,
      stretchRecords: Math.max(1, batchSize),
    });
    if (delivery.errorCode !== 0) this.#answer.refuse(partition, delivery.errorCode);
    if (delivery.acquired.length === 0) return delivery.errorCode === 0;
    for (const chunk of delivery.records) this.#bytes += chunk.length;
    for (const one of delivery.acquired) this.#records += countOf(one);
    this.#served.add(partition);
    this.#session.lastAttempts.onDelivery(share, delivery.isLastAttempt);
    // Nothing may join a last attempt, so the request does not wait for `minBytes`.
    this.#isPaused ||= delivery.isLastAttempt;
    this.#isDue ||= delivery.isLastAttempt;
    this.#answer.give(partition, delivery);
    return true;
  }

  #finish(): void {
    if (this.#isOver) return;
    for (const partition of this.#served) this.#session.served(partition);
    this.#call.quotaCharge?.fetched(this.#bytes);
    this.#end();
    this.#onDone();
  }

  #end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#deadline?.cancel();
    this.#earlyDeadline?.cancel();
    if (this.#session.user === this) this.#session.user = null;
    for (const { share } of this.#told) share?.passOn();
  }
}

const countOf = ({ firstOffset, lastOffset }: AcquiredRecords): number => lastOffset - firstOffset + 1;

export const shareFetchHandler = handler(shareFetch, { served: { min: 1, max: 2 } }, (request, call, broker) => {
  // The request has no rack.
  call.countBytes?.(broker.consumerRacks.traffic.unknown);
  const member = shareMemberOf(request, call);
  if (isRefusal(member)) return refuse(call, member);
  const session = renewalProblem(request) ?? sessionFor(request, member, { call, broker });
  if (!isRefusal(session)) return serve(request, session, { call, broker });
  if (session.errorCode !== kafkaErrors.SHARE_SESSION_LIMIT_REACHED) return refuse(call, session);
  // The client asks again at once.
  const deadline = broker.deadlines.after(Math.max(0, request.maxWaitMs), () => refuse(call, session));
  call.onGone = () => deadline.cancel();
  call.onHurry = () => {
    deadline.cancel();
    refuse(call, session);
  };
});

const refuse = (call: Call<ShareFetchResponse>, why: ShareRefusal): void =>
  call.answer({ throttleTimeMs: 0, ...why, acquisitionLockTimeoutMs: 0, responses: [], nodeEndpoints: [] });

/** A request that renews locks has to come back at once, so it may not ask for records. */
function renewalProblem(request: ShareFetchRequest): ShareRefusal | null {
  const { isRenewAck, maxBytes, minBytes, maxRecords, maxWaitMs } = request;
  if (!isRenewAck || (maxBytes === 0 && minBytes === 0 && maxRecords === 0 && maxWaitMs === 0)) return null;
  const errorMessage = "max bytes, min bytes, max records and max wait must be 0 in a request that renews locks";
  return refusal(kafkaErrors.INVALID_REQUEST, errorMessage);
}

/** The session that the request opens, goes on with, or closes. */
function sessionFor(
  request: ShareFetchRequest,
  member: ShareMember,
  { call, broker }: { call: Call<ShareFetchResponse>; broker: BrokerContext },
): ShareSession | ShareRefusal {
  const { shareSessionEpoch: epoch, topics, forgottenTopicsData } = request;
  const named = topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map(({ partitionIndex }) => partitionIndex),
  }));
  if (epoch === OPENING_EPOCH) {
    const saysAny = topics.some((topic) => topic.partitions.some((one) => one.acknowledgementBatches.length > 0));
    if (saysAny) return refusal(kafkaErrors.INVALID_REQUEST);
    const session = broker.shareSessions.open(member, call.atDisconnect);
    if (session === null) return refusal(kafkaErrors.SHARE_SESSION_LIMIT_REACHED);
    return broker.shareSessions.extend(session, named) ? bounded(session, broker) : NO_MEMORY;
  }
  const session = continuedSession(broker, member, epoch);
  if (isRefusal(session) || epoch === CLOSING_EPOCH) return session;
  if (!broker.shareSessions.extend(session, named)) return NO_MEMORY;
  session.forget(forgottenTopicsData);
  return named.length === 0 ? session : bounded(session, broker);
}

/** Ends a session that has too many partitions which do not exist: each of its requests could add more. */
function bounded(session: ShareSession, broker: BrokerContext): ShareSession | ShareRefusal {
  let unknown = 0;
  for (const { topicId, index } of session.due) if (broker.image.partitions(topicId)[index] === undefined) unknown++;
  if (unknown <= UNKNOWN_PARTITIONS_MAX) return session;
  broker.shareSessions.close(session, () => {});
  return refusal(kafkaErrors.SHARE_SESSION_LIMIT_REACHED, `${unknown} partitions of the session do not exist`);
}

function serve(
  request: ShareFetchRequest,
  session: ShareSession,
  { call, broker }: { call: Call<ShareFetchResponse>; broker: BrokerContext },
): void {
  const { member } = session;
  const answer = new ShareAnswer();
  let left = 2;
  const end = (): void => {
    if (--left > 0) return;
    const { shareRecordLockDurationMs: lockMs } = broker.groupConfig(member.group);
    call.answer(answer.toResponse(broker, { listener: call.listener, lockMs }));
  };
  const { topics, isRenewAck: mayRenew, shareSessionEpoch: epoch } = request;
  acknowledgeAll({ member, topics, mayRenew }, { call, broker }, (outcomes) => {
    answer.acknowledged(outcomes);
    if (epoch === CLOSING_EPOCH) broker.shareSessions.close(session, end);
    else end();
  });
  if (epoch === CLOSING_EPOCH || mayRenew) end();
  else new ShareFetching(request, { call, broker, session, answer }, end).start();
}
