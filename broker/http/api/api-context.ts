import type { Logger } from "#base/logging.ts";
import type { Random } from "#base/random.ts";
import type { BrokerContext } from "../../context/context.ts";
import type { Peers } from "../../peers/peers.ts";
import type { ApiMetrics } from "./api-metrics.ts";
import type { HttpMemory } from "./http-memory.ts";
import type { Producer } from "./produce/producer.ts";
import type { Readers } from "./read/readers.ts";

/** Everything that a page of the HTTP API may use besides the request. */
export interface ApiContext {
  readonly broker: BrokerContext;
  readonly peers: Peers;
  readonly random: Random;
  /** Limits the lines that clients can cause. */
  readonly logger: Logger;
  readonly producer: Producer;
  readonly readers: Readers;
  readonly memory: HttpMemory;
  readonly metrics: ApiMetrics;
}
