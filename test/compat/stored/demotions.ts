import { brokerId } from "#base/ids.ts";
import type { Demotion } from "#contract/demotion.ts";

/** The demotions of brokers 1 and 2 in demotions.json and demotions-copy.json. Broker 3 has none. */
export const STORED_DEMOTIONS = [
  { reason: "SlowReplication", waitMs: 2100, peers: [brokerId(3)], sinceMs: 1_800_000_000_000, probationMs: 60_000 },
  { reason: "Requested", sinceMs: 1_800_000_001_000, isForced: true, isManaged: true },
] as const satisfies readonly Demotion[];
