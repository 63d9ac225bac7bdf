import type { ControllerStanding, ControllerStatus } from "#contract/controller-status.ts";
import type { Credentials } from "#adapters/tls/credentials.ts";
import { TidemarkError } from "#base/errors.ts";
import { MOVE_SETTINGS_PATH, type MoveSettings } from "#contract/move-settings.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import { requestJson } from "./json-request.ts";

const STANDING_TIMEOUT_MS = 2000;
const STATUS_TIMEOUT_MS = 5000;
const ADMIN_TIMEOUT_MS = 15_000;

/** Where a controller is, and what a request to it needs. */
export interface ControllerAt {
  readonly url: string;
  /** The cluster's internal token. */
  readonly token: string;
  /** Null or undefined: no TLS. */
  readonly credentials?: Credentials | null;
}

/** Null when no controller answers there, or it is not ready yet. */
export async function controllerStatus({ url, ...shown }: ControllerAt): Promise<ControllerStatus | null> {
  const answer = await requestJson(`${url}/v1/status`, { timeoutMs: STATUS_TIMEOUT_MS, ...shown });
  return answer?.status === 200 ? (answer.body as ControllerStatus) : null;
}

/** Null when no controller answers there. */
export async function controllerStanding({ url, ...shown }: ControllerAt): Promise<ControllerStanding | null> {
  const answer = await requestJson(`${url}/v1/standing`, { timeoutMs: STANDING_TIMEOUT_MS, ...shown });
  return answer?.status === 200 ? (answer.body as ControllerStanding) : null;
}

/** An administrative request to a controller; null when none answers. */
export async function controllerAdmin(
  { url, ...shown }: ControllerAt,
  request: AdminRequest,
): Promise<AdminResponse | null> {
  const answer = await requestJson(`${url}/v1/admin`, { timeoutMs: ADMIN_TIMEOUT_MS, ...shown, body: request });
  return answer?.status === 200 ? (answer.body as AdminResponse) : null;
}

/**
 * The same, for a request that has to be decided.
 * @throws TidemarkError PEER_UNREACHABLE, REFUSED
 */
export async function requestController(controller: ControllerAt, request: AdminRequest): Promise<AdminResponse> {
  const response = await controllerAdmin(controller, request);
  if (response === null) throw new TidemarkError("PEER_UNREACHABLE", "the controller does not respond; see its log");
  if (response.kind === "failed")
    throw new TidemarkError(
      "REFUSED",
      `the controller rejected the request: ${response.errorMessage ?? response.errorCode}`,
    );
  return response;
}

/** The incarnation that the process at `url` answers with; null when none does, or it does not know it yet. */
export async function incarnationAt(url: string, timeoutMs: number): Promise<string | null> {
  const answer = await requestJson(`${url}/v1/incarnation`, { timeoutMs });
  const incarnation = (answer?.body as { incarnation?: unknown } | undefined)?.incarnation;
  const isKnown = answer?.status === 200 && typeof incarnation === "string" && incarnation !== "";
  return isKnown ? incarnation : null;
}

/** False if the controller does not respond. */
export async function sendMoveSettings({ url, ...shown }: ControllerAt, body: MoveSettings): Promise<boolean> {
  return (
    (await requestJson(url + MOVE_SETTINGS_PATH, { timeoutMs: STANDING_TIMEOUT_MS, ...shown, body }))?.status === 200
  );
}

/** Asks a blocked controller to recover its metadata from the brokers. False: it is not blocked, or does not answer. */
export async function requestRecovery({ url, ...shown }: ControllerAt): Promise<boolean> {
  return (await requestJson(`${url}/v1/recover`, { timeoutMs: ADMIN_TIMEOUT_MS, ...shown, body: {} }))?.status === 200;
}
