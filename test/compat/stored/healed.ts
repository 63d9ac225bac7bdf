import { linesOf } from "../../harness/live-site.ts";

/** The broker that was down when its replicas of `orders` were re-created on other brokers. */
export const HEALED_BROKER = 3;

/** The replicas of each partition of `orders` before healing. */
export const ORIGINAL_REPLICAS: readonly (readonly number[])[] = [
  [3, 0, 1],
  [0, 2, 3],
];

/** The first half was written before the broker was killed, and the second half after healing. */
export const ORDERS: readonly string[] = linesOf(200);

/** The records of `truncated`. An unclean election dropped `setAside`, which only broker 1 had. */
export const TRUNCATED = { kept: "a:kept", setAside: "b:set aside", later: "c:later" } as const;
