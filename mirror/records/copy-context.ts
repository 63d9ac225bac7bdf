import type { Clock } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { Cluster } from "./cluster.ts";
import type { PartitionCopy, Suspicion } from "./partition-copy.ts";

/** What the parts of the copy loop share. */
export interface CopyContext {
  readonly source: Cluster;
  readonly sourceClusterId: string;
  readonly target: Cluster;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Retries the partition after a backoff, and logs an error that persists. Throws `error` if it is a bug. */
  retry(copy: PartitionCopy, side: "source" | "target", error: unknown): void;
  /** Fails the partition's topic. */
  fail(copy: PartitionCopy, suspicion: Suspicion): void;
}
