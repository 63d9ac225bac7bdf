import type { Admin } from "kafkajs";
import { kafkaErrors } from "#base/error-codes.ts";
import { until } from "#testing/until.ts";

const RETRY_BUDGET_MS = 60_000;
const COORDINATOR_ERRORS: readonly unknown[] = [
  kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS,
  kafkaErrors.COORDINATOR_NOT_AVAILABLE,
  kafkaErrors.NOT_COORDINATOR,
];

/**
 * `admin.fetchOffsets` with the retries of Kafka's own client. KafkaJS fails while the coordinator loads, moves, or
 * cannot confirm its leadership (ADR 29).
 */
export async function committedOffsets(
  admin: Admin,
  request: { groupId: string; topics?: string[] },
): ReturnType<Admin["fetchOffsets"]> {
  const attempt = () =>
    admin.fetchOffsets(request).catch((error: unknown) => {
      if (COORDINATOR_ERRORS.includes((error as { code?: number }).code)) return null;
      throw error;
    });
  return await until(`the coordinator of ${request.groupId} is available`, attempt, { limitMs: RETRY_BUDGET_MS });
}
