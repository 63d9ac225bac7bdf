/* Members of all three group types that hold an assignment but consume nothing, for Tidemark and Apache Kafka. */
import { randomUUID } from "node:crypto";
import { consumerGroupHeartbeat } from "#protocol/apis/68-consumer-group-heartbeat.ts";
import { shareGroupHeartbeat } from "#protocol/apis/76-share-group-heartbeat.ts";
import type { BrokerAccess } from "../../../client/access.ts";
import { GroupMember } from "../../../client/consumer/group-member.ts";
import { throwIfError } from "../../../client/errors.ts";
import { KafkaClient } from "../../../client/kafka-client.ts";
import { pause } from "../../../client/retry-budget.ts";
import type { GroupType } from "../../../console/api/groups.ts";

const HEARTBEAT_MS = 1000;

interface Membership {
  readonly type: GroupType;
  readonly group: string;
  readonly topic: string;
  readonly clientId: string;
}

interface Protocol {
  heartbeat(): Promise<unknown>;
  leave(): Promise<unknown>;
}

async function joinClassic(kafka: KafkaClient, membership: Membership): Promise<Protocol> {
  const member = new GroupMember(kafka, membership);
  const generation = await kafka.withRetries(() => member.join());
  return { heartbeat: () => member.heartbeat(generation), leave: () => member.leave() };
}

async function joinByHeartbeat(kafka: KafkaClient, { type, group: groupId, topic }: Membership): Promise<Protocol> {
  const identity = { groupId, memberId: randomUUID(), subscribedTopicNames: [topic] };
  let epoch = 0;
  let owned: readonly { readonly topicId: string; readonly partitions: readonly number[] }[] = [];
  const send = (memberEpoch: number): Promise<void> =>
    kafka.withRetries(async () => {
      const to = await kafka.coordinator("group", groupId);
      const request = { ...identity, memberEpoch };
      const response =
        type === "share"
          ? await kafka.send(to, shareGroupHeartbeat, request)
          : await kafka.send(to, consumerGroupHeartbeat, {
              ...request,
              rebalanceTimeoutMs: 60_000,
              topicPartitions: owned,
            });
      epoch = throwIfError(response).memberEpoch;
      owned = response.assignment?.topicPartitions ?? owned;
    });
  for (await send(0); owned.length === 0; await send(epoch)) await pause(50);
  return { heartbeat: () => send(epoch), leave: () => send(-1) };
}

/** Resolves once the member has its assignment, to a function with which it leaves. */
export async function joinGroup(
  access: Pick<BrokerAccess, "brokers" | "dial" | "security">,
  membership: Membership,
): Promise<() => Promise<void>> {
  const { clientId, type } = membership;
  const security = { ...access.security, clientId };
  const options = { clientId, requestTimeoutMs: 30_000, retries: 300, retryDelayMs: 100 };
  const kafka = new KafkaClient({ brokers: access.brokers, dial: access.dial, security }, options);
  const protocol = await (type === "classic" ? joinClassic : joinByHeartbeat)(kafka, membership);
  // A failed heartbeat shows as a missing member.
  const timer = setInterval(() => void protocol.heartbeat().catch(() => {}), HEARTBEAT_MS).unref();
  let left: Promise<void> | undefined;
  const leave = async (): Promise<void> => {
    clearInterval(timer);
    await protocol.leave().finally(() => kafka.close());
  };
  return () => (left ??= leave());
}
