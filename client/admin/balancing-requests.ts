import { kafkaErrors } from "#base/error-codes.ts";
import { TidemarkError } from "#base/errors.ts";
import type { BrokerShare, MovePreview, MoveSelection, MoveStatuses } from "#contract/move-preview.ts";
import { describeBalancing as describeApi } from "#protocol/apis/32030-describe-balancing.ts";
import {
  planReassignments as planApi,
  UNKNOWN_BYTES,
  type WireShare,
} from "#protocol/apis/32031-plan-reassignments.ts";
import { throwIfError } from "../errors.ts";
import type { AdminClient } from "./admin-client.ts";
import { sendIfSupported } from "./damage-requests.ts";

/* Tidemark's own APIs for healing and balancing. Every failure is a TidemarkError. */

/** Short, because pages that show the status must load while the controller is down. */
const STATUS_TIMEOUT_MS = 2000;
const PLAN_TIMEOUT_MS = 15_000;

/** Null if the broker or the controller does not support the request. */
async function checked<Response extends { errorCode: number; errorMessage: string | null }>(
  client: AdminClient,
  response: Response | null,
): Promise<Response | null> {
  if (response === null || response.errorCode === kafkaErrors.UNSUPPORTED_VERSION) return null;
  const { errorCode, errorMessage } = response;
  if (errorCode === kafkaErrors.INVALID_REQUEST)
    throw new TidemarkError("BAD_INPUT", errorMessage ?? "invalid request");
  await client.call(async () => throwIfError(response));
  return response;
}

/** Null if the cluster's version has neither healing nor balancing. */
export async function describeBalancing(client: AdminClient): Promise<MoveStatuses | null> {
  const response = await checked(client, await sendIfSupported(client, describeApi, { timeoutMs: STATUS_TIMEOUT_MS }));
  if (response === null) return null;
  const { healing, balancing, moves, throttledMoves, throttles, stalledMoves } = response;
  const afterMs = healing === null || healing.afterMs < 0 ? null : healing.afterMs;
  const running = { moves, throttledMoves, throttles, stalledMoves };
  return { healing: healing && { ...healing, afterMs }, balancing, ...running } as MoveStatuses;
}

const known = (bytes: number): number | null => (bytes === UNKNOWN_BYTES ? null : bytes);

const shareOf = (share: WireShare): BrokerShare => ({
  ...share,
  sizeBytes: known(share.sizeBytes),
  bytesPerSecond: known(share.bytesPerSecond),
});

/** The controller's plan; nothing is moved. Null if the cluster's version cannot preview a plan. */
export async function planReassignments(client: AdminClient, selection: MoveSelection): Promise<MovePreview | null> {
  const request = { ...selection, timeoutMs: PLAN_TIMEOUT_MS };
  const response = await checked(client, await sendIfSupported(client, planApi, request));
  if (response === null) return null;
  return {
    moves: response.moves.map((move) => ({ ...move, copyBytes: known(move.copyBytes) })),
    copyBytes: known(response.copyBytes),
    brokers: response.brokers.map((one) => ({ ...one, before: shareOf(one.before), after: shareOf(one.after) })),
  };
}
