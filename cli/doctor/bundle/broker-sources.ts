import { profileKeyOf } from "#adapters/cpu-profiler.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { BrokerId } from "#base/ids.ts";
import { profileBroker } from "#protocol/apis/32060-profile-broker.ts";
import type { AdminClient } from "../../../client/admin/admin-client.ts";
import { clusterEvents } from "../../../client/admin/cluster-events.ts";
import { timelineOf } from "../../../client/admin/timeline.ts";
import { reasonOf } from "../../../client/errors.ts";
import { warn } from "../../terminal/exit.ts";
import { REQUEST_TIMEOUT_MS } from "./bundle-contents.ts";

/* What a bundle reads from brokers over the Kafka protocol. */

export interface ProfileRequest {
  readonly broker: number;
  readonly durationMs: number;
}

const STALL_NOTICE =
  "starting it stalls the broker and its clients for about 0.2 s, or for a second or more if the broker is short of " +
  "CPU or has a large heap";

/** Newest first. @throws TidemarkError */
export async function timeline(client: AdminClient): Promise<object> {
  const page = await client.call((kafka) =>
    kafka.withRetries(async () => clusterEvents(await kafka.anyConnection(), null)),
  );
  if (page === null) throw new TidemarkError("REFUSED", "the broker or its controller does not record events");
  return timelineOf(page.events);
}

/**
 * Returns the JSON of a `.cpuprofile` file. The request is not retried.
 * @param internalToken  is called only if the broker denies the client's own credentials.
 * @throws TidemarkError
 */
export async function cpuProfile(
  client: AdminClient,
  { broker, durationMs }: ProfileRequest,
  internalToken: () => Promise<string | null>,
): Promise<string> {
  const { brokers } = await client.cluster([]);
  const address = brokers.get(broker);
  if (address === undefined) {
    const live = [...brokers.keys()].sort((a, b) => a - b).join(", ");
    throw new TidemarkError("PEER_UNREACHABLE", `broker ${broker} is down, fenced or unknown; live brokers: ${live}`);
  }
  warn(`recording a CPU profile of broker ${broker} for ${durationMs / 1000} s; ${STALL_NOTICE}`);
  const recorded = client.call(async (kafka) => {
    const patient = kafka.withOptions({ requestTimeoutMs: durationMs + 2 * REQUEST_TIMEOUT_MS });
    try {
      const connection = await patient.connection(address);
      if (!connection.supports(profileBroker)) return null;
      const request = { broker: broker as BrokerId, durationMs };
      const first = await connection.send(profileBroker, { ...request, profileKey: null });
      const token = first.errorCode === kafkaErrors.CLUSTER_AUTHORIZATION_FAILED ? await internalToken() : null;
      if (token === null) return first;
      return await connection.send(profileBroker, { ...request, profileKey: profileKeyOf(token) });
    } finally {
      patient.close();
    }
  });
  const response = await recorded.catch((error: unknown) => {
    if (!isTidemarkError(error) || error.code !== "PEER_UNREACHABLE") throw error;
    // The client's own message blames the bootstrap servers, which have just responded.
    throw new TidemarkError("PEER_UNREACHABLE", `broker ${broker} did not respond: ${reasonOf(error.cause)}`);
  });
  if (response === null) {
    throw new TidemarkError("REFUSED", `broker ${broker} does not support CPU profiles; it must be Tidemark`);
  }
  if (response.profile.length > 0) return Buffer.from(response.profile).toString();
  throw new TidemarkError("REFUSED", `broker ${broker}: ${response.errorMessage ?? "the profiler has failed"}`);
}
