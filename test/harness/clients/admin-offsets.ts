/* KafkaJS's offset requests, with the retries of Kafka's own admin client, which KafkaJS lacks. */
import type { Admin } from "kafkajs";
import { kafkaErrors } from "#base/error-codes.ts";
import { until } from "#testing/until.ts";

const RETRY_BUDGET_MS = 60_000;
const COORDINATOR_ERRORS: readonly unknown[] = [
  kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS,
  kafkaErrors.COORDINATOR_NOT_AVAILABLE,
  kafkaErrors.NOT_COORDINATOR,
];
const LEADER_ERRORS: readonly unknown[] = [
  kafkaErrors.LEADER_NOT_AVAILABLE,
  kafkaErrors.NOT_LEADER_OR_FOLLOWER,
  kafkaErrors.OFFSET_NOT_AVAILABLE,
];

const codeOf = (error: unknown): unknown => (error as { code?: number }).code;

/** Retries while the coordinator loads, moves, or cannot confirm its leadership (ADR 29). */
export async function committedOffsets(
  admin: Admin,
  request: { groupId: string; topics?: string[] },
): ReturnType<Admin["fetchOffsets"]> {
  const attempt = () =>
    admin.fetchOffsets(request).catch((error: unknown) => {
      if (COORDINATOR_ERRORS.includes(codeOf(error))) return null;
      throw error;
    });
  return await until(`the coordinator of ${request.groupId} is available`, attempt, { limitMs: RETRY_BUDGET_MS });
}

/** Retries while a leader moves, or is elected and does not serve yet. */
export async function topicOffsets(admin: Admin, topic: string): ReturnType<Admin["fetchTopicOffsets"]> {
  const attempt = () =>
    admin.fetchTopicOffsets(topic).catch(async (error: unknown) => {
      if (!LEADER_ERRORS.includes(codeOf(error))) throw error;
      // KafkaJS has no method to refresh its cached leaders, but this call does so.
      await admin.listPartitionReassignments({});
      return null;
    });
  return await until(`the leaders of ${topic} are available`, attempt, { limitMs: RETRY_BUDGET_MS });
}
