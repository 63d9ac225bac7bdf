import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import type { Identity, JoinRequest, SyncRequest } from "../classic/group-state.ts";
import {
  type JoinAnswer,
  joinRefusal,
  ownProtocols,
  type Protocol,
  type SyncAnswer,
  syncRefusal,
} from "../classic/member.ts";
import { assignmentBytes, CONSUMER, readSubscription, type TopicPartitions } from "#protocol/subscription.ts";
import type { Partitions } from "./assignment.ts";
import type { ConsumerGroup } from "./consumer-group-state.ts";
import type { ClassicPart, MemberMetadata } from "./group-changes.ts";
import type { HeldPartitions } from "./reconciliation-state.ts";

type Topic = (name: string) => { readonly topicId: TopicId } | undefined;

/**
 * Members of the classic protocol in a group of KIP-848, while it changes from one to the other. The coordinator shares
 * the partitions out for all. A classic member takes its next step when it joins, and hears of it when it syncs. A
 * heartbeat tells it when to join again. No member leads.
 */
export class ClassicMembers {
  readonly #group: ConsumerGroup;
  readonly #topic: Topic;

  constructor(group: ConsumerGroup, topic: Topic) {
    this.#group = group;
    this.#topic = topic;
  }

  /** @param newId  the id of a member that brings none. */
  join(request: JoinRequest, { newId, nowMs }: { newId: string; nowMs: number }): JoinAnswer {
    const { instanceId, protocols } = request;
    const { members, instances } = this.#group.tables;
    const holder = instanceId === null ? undefined : instances.get(instanceId);
    const isNameless = request.memberId === "";
    const memberId = isNameless ? newId : request.memberId;
    const problem = this.#joinProblem(request, holder);
    if (problem !== 0) return joinRefusal(problem, request.memberId);
    if (isNameless && instanceId === null && request.takesIdFirst) {
      return joinRefusal(kafkaErrors.MEMBER_ID_REQUIRED, memberId);
    }
    const said = readSubscription(protocols[0]!.metadata)!;
    const metadata: MemberMetadata = {
      instanceId,
      rackId: said.rackId,
      clientId: request.clientId,
      clientHost: request.clientHost,
      rebalanceTimeoutMs: request.rebalanceTimeoutMs,
      topics: [...new Set(said.topics)].sort(),
      topicRegex: null,
      assignor: null,
      classic: { sessionTimeoutMs: request.sessionTimeoutMs, protocols: ownProtocols(protocols) },
    };
    if (!this.#group.hasRoomFor(memberId, metadata, holder)) {
      return joinRefusal(kafkaErrors.GROUP_MAX_SIZE_REACHED, request.memberId);
    }
    if (holder !== undefined && holder !== memberId) this.#group.replace(holder, memberId);
    const before = members.get(memberId);
    const isAsBefore = before !== undefined && isSame(before, metadata);
    const { epoch } = this.#group.step(memberId, {
      metadata: isAsBefore ? before : metadata,
      owned: this.#byId(said.owned),
      nowMs,
    });
    const waits = this.#group.waitsOf(memberId);
    waits.joinsUntilMs = Number.POSITIVE_INFINITY;
    waits.syncsUntilMs = nowMs + request.rebalanceTimeoutMs;
    return {
      ...joinRefusal(0, memberId),
      generationId: epoch,
      protocolType: CONSUMER,
      protocolName: protocols[0]!.name,
    };
  }

  #joinProblem({ memberId, instanceId, protocolType, protocols }: JoinRequest, holder: string | undefined): number {
    const { members } = this.#group.tables;
    const isIn = members.has(memberId) || holder !== undefined;
    if (!isIn && this.#group.fullProblem() !== null) return kafkaErrors.GROUP_MAX_SIZE_REACHED;
    const isReadable = protocols[0] !== undefined && readSubscription(protocols[0].metadata) !== null;
    if (protocolType !== CONSUMER || !isReadable || !this.#hasCommonProtocol(memberId, protocols)) {
      return kafkaErrors.INCONSISTENT_GROUP_PROTOCOL;
    }
    if (memberId === "" || instanceId === null || holder === memberId) return 0;
    return holder === undefined ? kafkaErrors.UNKNOWN_MEMBER_ID : kafkaErrors.FENCED_INSTANCE_ID;
  }

  /** When the group turns back, its classic members need a protocol in common. */
  #hasCommonProtocol(joining: string, protocols: readonly Protocol[]): boolean {
    const others = [...this.#group.members].flatMap(([id, { classic }]) => (id === joining ? [] : (classic ?? [])));
    return protocols.some(({ name }) => others.every((other) => other.protocols.some((offer) => offer.name === name)));
  }

  sync(request: SyncRequest, nowMs: number): SyncAnswer {
    const { memberId, protocolType, protocolName } = request;
    const problem = this.#problemOf(request);
    if (problem !== 0) return syncRefusal(problem);
    const metadata = this.#group.members.get(memberId)!;
    const classic = metadata.classic!;
    const [protocol] = classic.protocols;
    const isOther =
      (protocolType !== null && protocolType !== CONSUMER) ||
      (protocolName !== null && protocolName !== protocol!.name);
    if (isOther) return syncRefusal(kafkaErrors.INCONSISTENT_GROUP_PROTOCOL);
    const current = this.#group.currentOf(memberId)!;
    if (this.#group.tables.targetEpoch > current.epoch && current.state !== "UnrevokedPartitions") {
      this.#askToJoin(memberId, metadata, nowMs);
      return syncRefusal(kafkaErrors.REBALANCE_IN_PROGRESS);
    }
    const waits = this.#group.waitsOf(memberId);
    waits.syncsUntilMs = Number.POSITIVE_INFINITY;
    waits.aliveUntilMs = nowMs + classic.sessionTimeoutMs;
    const { version } = readSubscription(protocol!.metadata)!;
    const assignment = assignmentBytes(version, namedPartitions(this.#group, current.assigned, this.#topic));
    return { errorCode: 0, protocolType: CONSUMER, protocolName: protocol!.name, assignment };
  }

  /** Prolongs a member's session. Returns Kafka's error code. */
  heartbeat(who: Identity & { readonly generationId: number }, nowMs: number): number {
    const problem = this.#problemOf(who);
    if (problem !== 0) return problem;
    const metadata = this.#group.members.get(who.memberId)!;
    this.#group.waitsOf(who.memberId).aliveUntilMs = nowMs + metadata.classic!.sessionTimeoutMs;
    const { epoch, state } = this.#group.currentOf(who.memberId)!;
    const hasToJoin =
      epoch < this.#group.tables.targetEpoch ||
      state === "UnrevokedPartitions" ||
      (state === "UnreleasedPartitions" && !this.#isWaitingForOthers(who.memberId));
    if (!hasToJoin) return 0;
    this.#askToJoin(who.memberId, metadata, nowMs);
    return kafkaErrors.REBALANCE_IN_PROGRESS;
  }

  /** The member that `who` names; an error code if there is none. Administrators name static ones by instance alone. */
  leaving({ memberId, instanceId }: Identity): string | number {
    const { members, instances } = this.#group.tables;
    if (instanceId === null) return members.has(memberId) ? memberId : kafkaErrors.UNKNOWN_MEMBER_ID;
    const holder = instances.get(instanceId);
    if (holder === undefined) return kafkaErrors.UNKNOWN_MEMBER_ID;
    return memberId === "" || memberId === holder ? holder : kafkaErrors.FENCED_INSTANCE_ID;
  }

  #problemOf(who: Identity & { readonly generationId: number }): number {
    const member = this.leaving(who);
    if (typeof member === "number") return member;
    if (member !== who.memberId || this.#group.members.get(member)!.classic === null) {
      return kafkaErrors.UNKNOWN_MEMBER_ID;
    }
    return this.#group.currentOf(member)!.epoch === who.generationId ? 0 : kafkaErrors.ILLEGAL_GENERATION;
  }

  /** The time for it begins with the first heartbeat that says so. */
  #askToJoin(member: string, { rebalanceTimeoutMs }: MemberMetadata, nowMs: number): void {
    const waits = this.#group.waitsOf(member);
    waits.joinsUntilMs = Math.min(waits.joinsUntilMs, nowMs + rebalanceTimeoutMs);
  }

  /** Whether others still have a partition that is meant for the member. */
  #isWaitingForOthers(member: string): boolean {
    for (const [topic, partitions] of this.#group.targetOf(member)) {
      for (const partition of partitions) {
        const holder = this.#group.tables.holderOf(topic, partition);
        if (holder !== undefined && holder !== member) return true;
      }
    }
    return false;
  }

  #byId(named: readonly TopicPartitions[]): Partitions {
    return new Map(
      named.flatMap(({ topic, partitions }) => {
        const topicId = this.#topic(topic)?.topicId;
        return topicId === undefined ? [] : [[topicId, new Set(partitions)] as const];
      }),
    );
  }
}

/** Partitions of topics that the group's members read, by the topics' names. */
export function namedPartitions(group: ConsumerGroup, held: HeldPartitions, topicOf: Topic): TopicPartitions[] {
  return [...group.tables.topicNames()].flatMap((topic) => {
    const topicId = topicOf(topic)?.topicId;
    const partitions = topicId === undefined ? undefined : held.get(topicId);
    return partitions === undefined ? [] : [{ topic, partitions: [...partitions.keys()] }];
  });
}

const isSame = (before: MemberMetadata, after: MemberMetadata): boolean =>
  JSON.stringify({ ...before, classic: null }) === JSON.stringify({ ...after, classic: null }) &&
  isSamePart(before.classic, after.classic);

const isSamePart = (before: ClassicPart | null, after: ClassicPart | null): boolean =>
  before?.sessionTimeoutMs === after?.sessionTimeoutMs &&
  before?.protocols.length === after?.protocols.length &&
  before?.protocols.every(({ name, metadata }, at) => {
    const other = after?.protocols[at];
    return other?.name === name && Buffer.compare(other.metadata, metadata) === 0;
  }) === true;
