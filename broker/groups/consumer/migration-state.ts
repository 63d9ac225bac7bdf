import type { TopicId } from "#base/ids.ts";
import type { GroupMetadata } from "../classic/group-metadata.ts";
import type { Group } from "../classic/group-state.ts";
import { Member } from "../classic/member.ts";
import { chooseProtocol } from "../classic/protocol-choice.ts";
import { assignmentBytes, CONSUMER, readAssignment, readSubscription } from "#protocol/subscription.ts";
import type { Partitions } from "./assignment.ts";
import { namedPartitions } from "./classic-members-state.ts";
import type { ConsumerGroup } from "./consumer-group-state.ts";
import type { ConsumerGroupChange, MemberMetadata } from "./group-changes.ts";
import { type CurrentAssignment, NO_PARTITIONS } from "./reconciliation-state.ts";

type Topic = (name: string) => { readonly topicId: TopicId } | undefined;

/**
 * What makes a group of KIP-848 of a classic one: its generation becomes the epoch, and all members keep what they have
 * until they join again. Null when what a member has said, or was given, cannot be read.
 */
export function upgraded(group: Group, topicOf: Topic): ConsumerGroupChange[] | null {
  const epoch = group.generation;
  const changes: ConsumerGroupChange[] = [{ kind: "group", value: { epoch, topicsHash: 0 } }];
  for (const { id: member, parts, assignment } of group.members) {
    const { sessionTimeoutMs, protocols, instanceId, clientId, clientHost, rebalanceTimeoutMs } = parts;
    const said = readSubscription(protocols.find(({ name }) => name === group.protocol)?.metadata ?? NO_BYTES);
    const subscription = said ?? readSubscription(protocols[0]?.metadata ?? NO_BYTES);
    const given = readAssignment(assignment);
    if (subscription === null || given === null) return null;
    const topics = [...new Set(subscription.topics)].sort();
    const { rackId } = subscription;
    const client = { instanceId, rackId, clientId, clientHost, rebalanceTimeoutMs };
    const value: MemberMetadata = {
      ...client,
      topics,
      topicRegex: null,
      assignor: null,
      classic: { sessionTimeoutMs, protocols },
    };
    const partitions: Partitions = new Map(
      given.flatMap((one) => {
        const topicId = topicOf(one.topic)?.topicId;
        return topicId === undefined ? [] : [[topicId, new Set(one.partitions)] as const];
      }),
    );
    changes.push({ kind: "member", member, value }, { kind: "memberTarget", member, value: partitions });
    changes.push({ kind: "current", member, value: holding(partitions, epoch) });
  }
  return [...changes, { kind: "target", value: { epoch } }];
}

const holding = (partitions: Partitions, epoch: number): CurrentAssignment => ({
  state: "Stable",
  epoch,
  previousEpoch: epoch,
  assigned: new Map([...partitions].map(([topic, held]) => [topic, new Map([...held].map((at) => [at, epoch]))])),
  pendingRevocation: NO_PARTITIONS,
});

/**
 * The classic group that a group of KIP-848 turns back into, once it has classic members only. Null while it has
 * others, or none. Its generation is the epoch of the members that are furthest: they need not give up their partitions
 * before they join again.
 */
export function downgraded(group: ConsumerGroup, topicOf: Topic, nowMs: number): GroupMetadata | null {
  const { members, classicCount } = group.tables;
  if (members.size === 0 || classicCount < members.size) return null;
  const all = [...members].map(([id, metadata]) => {
    const { sessionTimeoutMs, protocols } = metadata.classic!;
    return new Member(id, { ...metadata, sessionTimeoutMs, protocols });
  });
  const protocol = chooseProtocol(all);
  return {
    protocolType: CONSUMER,
    generation: Math.max(...all.map(({ id }) => group.currentOf(id)?.epoch ?? 0)),
    protocol,
    leader: all[0]!.id,
    currentStateTimestamp: nowMs,
    members: all.map((member) => {
      const stored = member.stored(protocol);
      const held = group.currentOf(member.id)?.assigned ?? NO_PARTITIONS;
      const version = readSubscription(stored.subscription)?.version ?? 0;
      return { ...stored, assignment: assignmentBytes(version, namedPartitions(group, held, topicOf)) };
    }),
  };
}

const NO_BYTES = new Uint8Array(0);
