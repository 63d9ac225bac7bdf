import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { brokerId, bytes, int16, int32, string } from "../schema.ts";

/* ProfileBroker: records a CPU profile of the broker that receives the request. Tidemark's own API. */

export const PROFILE_DURATION_MS = { min: 1000, max: 60_000 } as const;

const request = {
  /** A proxy may deliver the request to another broker, which then rejects it. */
  broker: brokerId,
  durationMs: int32,
  /** Required without an authorizer: `profileKeyOf` the internal token. */
  profileKey: string.nullable(),
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable(),
  /** JSON in the `.cpuprofile` format of Chrome DevTools. */
  profile: bytes,
};

export type ProfileBrokerRequest = Infer<typeof request>;
export type ProfileBrokerResponse = Draft<typeof response>;

export const profileBroker = defineApi({
  key: 32_060,
  name: "ProfileBroker",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
