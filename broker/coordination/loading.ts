import type { LeaderEpoch } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Deadlines } from "../replication/deadlines.ts";
import { type CoordinatorReplica, isReadyToRead } from "./coordinator-replica.ts";

const READY_LOOK_MS = 10;
const READ_AGAIN_MS = 1000;

/** A partition that a coordinator begins with. */
interface Loading {
  /** For people: "groups". */
  readonly what: string;
  readonly epoch: LeaderEpoch;
  /** False once another broker leads the partition. */
  isWanted(): boolean;
  replica(): CoordinatorReplica | undefined;
  read(replica: CoordinatorReplica): Promise<void>;
}

/** Has a partition read as soon as its replica is ready for it, and again when that failed. */
export function loadWhenReady(ports: { readonly deadlines: Deadlines; readonly logger: Logger }, of: Loading): void {
  if (!of.isWanted()) return;
  const replica = of.replica();
  if (replica === undefined || !isReadyToRead(replica, of.epoch)) {
    ports.deadlines.after(READY_LOOK_MS, () => loadWhenReady(ports, of));
    return;
  }
  of.read(replica).catch((error: unknown) => {
    ports.logger.error(`${of.what} cannot be read; trying again`, { error: String(error) });
    ports.deadlines.after(READ_AGAIN_MS, () => loadWhenReady(ports, of));
  });
}
