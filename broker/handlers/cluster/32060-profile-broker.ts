import { kafkaErrors } from "#base/error-codes.ts";
import {
  PROFILE_DURATION_MS,
  type ProfileBrokerRequest,
  type ProfileBrokerResponse,
  profileBroker,
} from "#protocol/apis/32060-profile-broker.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";
import { clusterDenial, isAllowedOnCluster } from "../shared/cluster-authorization.ts";

/*
 * ProfileBroker: 0, at the broker to profile. It requires ALTER on the cluster or, without an authorizer, a key derived
 * from the internal token. The broker responds when the duration has passed.
 */

/** A stall must stay far below the session timeout, or the controller would fence the broker. */
const SESSION_TIMEOUT_SHARE_MAX = 0.25;
/** The limit for a stall including its waits for a CPU. */
const SLOWED_SHARE_MAX = 0.5;
/** The worst slowdown measured on overloaded cores. */
const PLAUSIBLE_SLOWDOWN = 8;
/** Stalls in a third of the time make a broker suspect. Repeated profiles stall it for at most a tenth of the time. */
const PAUSE_PER_STALL = 10;
const BUSY = "Another CPU profile is running or has just ended; retry later.";

type ProfileCall = Call<ProfileBrokerResponse>;

/** Null if the client may record a profile. */
function denialOf({ profileKey }: ProfileBrokerRequest, call: ProfileCall, broker: BrokerContext): string | null {
  if (broker.access === null) {
    const hasToken = profileKey !== null && broker.cpuProfiler?.accepts(profileKey) === true;
    return hasToken ? null : "Without an authorizer, a CPU profile requires the cluster's internal token.";
  }
  // The first check logs a denial. The second check also applies while denials are only reported.
  const isAllowed = clusterDenial(call, "ALTER") === null && isAllowedOnCluster(call, "ALTER");
  return isAllowed ? null : "A CPU profile requires the ALTER permission on the cluster.";
}

/** Null if the broker gets enough CPU. The measurement also stalls the broker, so a short start does without it. */
function cpuShortageOf(broker: BrokerContext, expectedStallMs: number): string | null {
  const limitMs = broker.config().brokerSessionTimeoutMs * SLOWED_SHARE_MAX;
  if (expectedStallMs * PLAUSIBLE_SLOWDOWN <= limitMs) return null;
  const slowedMs = Math.round(expectedStallMs * (broker.cpuProfiler?.measureSlowdown() ?? 1));
  if (slowedMs <= limitMs) return null;
  const risk = `The broker is short of CPU, so a CPU profile would block it for about ${slowedMs} ms`;
  return `${risk}, over half of broker.session.timeout.ms.`;
}

function profile(request: ProfileBrokerRequest, call: ProfileCall, broker: BrokerContext): void {
  const reject = (errorCode: number, errorMessage: string): void =>
    call.answer({ throttleTimeMs: 0, errorCode, errorMessage, profile: new Uint8Array() });
  const { durationMs } = request;
  const { min, max } = PROFILE_DURATION_MS;
  const denial = denialOf(request, call, broker);
  if (denial !== null) return reject(kafkaErrors.CLUSTER_AUTHORIZATION_FAILED, denial);
  if (request.broker !== broker.brokerId) {
    return reject(kafkaErrors.INVALID_REQUEST, `The request has reached broker ${broker.brokerId}.`);
  }
  if (durationMs < min || durationMs > max) {
    return reject(kafkaErrors.INVALID_REQUEST, `The duration must be between ${min} and ${max} ms.`);
  }
  const expectedStallMs = Math.round(broker.cpuProfiler?.expectedStallMs() ?? 0);
  if (expectedStallMs > broker.config().brokerSessionTimeoutMs * SESSION_TIMEOUT_SHARE_MAX) {
    const risk = `With its current heap, a CPU profile would block the broker for about ${expectedStallMs} ms`;
    return reject(kafkaErrors.POLICY_VIOLATION, `${risk}, over a quarter of broker.session.timeout.ms.`);
  }
  const startedAtMs = broker.clock.monotonic();
  if (startedAtMs < broker.nextCpuProfileAtMs) return reject(kafkaErrors.POLICY_VIOLATION, BUSY);
  const shortage = cpuShortageOf(broker, expectedStallMs);
  const stop = shortage === null ? (broker.cpuProfiler?.start() ?? null) : null;
  const stallMs = Math.round(broker.clock.monotonic() - startedAtMs);
  broker.nextCpuProfileAtMs = startedAtMs + stallMs * PAUSE_PER_STALL;
  if (stop === null) return reject(kafkaErrors.POLICY_VIOLATION, shortage ?? BUSY);
  broker.logger.info("CPU profile started", { durationMs, stallMs, remote: call.remoteHost });
  const finish = (): void => {
    timer.cancel();
    const stoppedAtMs = broker.clock.monotonic();
    const recorded = stop();
    broker.logger.info("CPU profile stopped", { stallMs: Math.round(broker.clock.monotonic() - stoppedAtMs) });
    call.answer({ throttleTimeMs: 0, errorCode: kafkaErrors.NONE, errorMessage: null, profile: recorded });
  };
  const timer = broker.clock.after(durationMs, finish);
  call.onGone = finish;
}

export const profileBrokerHandler = handler(profileBroker, { served: { min: 0, max: 0 } }, profile);
