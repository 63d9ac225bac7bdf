import { setTimeout as sleep } from "node:timers/promises";
import type { Admin } from "kafkajs";
import { kafkaErrors } from "#base/error-codes.ts";

const RETRY_BUDGET_MS = 60_000;
const RETRY_MS = 100;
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
  const endMs = performance.now() + RETRY_BUDGET_MS;
  for (;;) {
    try {
      return await admin.fetchOffsets(request);
    } catch (error) {
      if (!COORDINATOR_ERRORS.includes((error as { code?: number }).code) || performance.now() > endMs) throw error;
      await sleep(RETRY_MS);
    }
  }
}
