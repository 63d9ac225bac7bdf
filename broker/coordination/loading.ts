import type { LeaderEpoch } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { STATE_HEAP_SHARE } from "../client-state/state-kinds.ts";
import type { StatePool } from "../client-state/state-pool.ts";
import type { Deadlines } from "../replication/deadlines.ts";
import type { HostedReplica } from "../replication/hosted-replica.ts";
import { isReadyToRead } from "./coordinator-replica.ts";

const READY_LOOK_MS = 10;
const READ_AGAIN_MS = 1000;
/** The wait for the check of an inferred log start is bounded, because the other replicas may be down. */
const START_CHECK_MS_MAX = 5000;
/** How often a partition that did not fit checks whether memory has become free. */
const ROOM_LOOK_MS = 1000;
/**
 * It is read again when this many times as much memory is free as at its last attempt, or all that it needs. So
 * partitions that compete for the last free memory do not read their logs again and again.
 */
const ROOM_FACTOR = 2;
const MEBIBYTE = 1024 * 1024;

interface LoadingPorts {
  readonly deadlines: Deadlines;
  readonly logger: Logger;
  readonly memory: StatePool;
}

/** A partition that a coordinator begins with. */
interface Loading {
  /** For people: "groups". */
  readonly what: string;
  readonly index: number;
  readonly epoch: LeaderEpoch;
  /** False once another broker leads the partition. */
  isWanted(): boolean;
  replica(): HostedReplica | undefined;
  /** Must leave no state behind when `meter` throws. */
  read(replica: HostedReplica, meter: LoadMeter): Promise<void>;
}

/** Counts the memory of a partition while it is loaded. */
export class LoadMeter {
  memoryBytes = 0;
  /** Set when the partition does not fit: an estimate of the memory that all of it needs. */
  neededBytes: number | null = null;
  readonly #pool: StatePool;

  constructor(pool: StatePool) {
    this.#pool = pool;
  }

  /**
   * No limit of a kind applies here: loading may take all memory that other client state does not use.
   * @param expectedBytes  the memory of the whole partition, extrapolated from what was read.
   * @throws Error when there is no such memory left.
   */
  hold(bytes: number, expectedBytes: number): void {
    this.memoryBytes = bytes;
    if (bytes === 0 || this.#pool.brokerFreeBytes >= 0) return;
    this.neededBytes = Math.max(bytes, expectedBytes);
    throw new Error("the state does not fit in memory");
  }
}

/** Has a partition read as soon as its replica is ready for it, and again when that failed. */
export function loadWhenReady(ports: LoadingPorts, of: Loading, { lastError = "", waitedMs = 0 } = {}): void {
  const { memory, deadlines } = ports;
  if (!of.isWanted()) return void memory.unloaded.delete(of);
  const replica = of.replica();
  if (replica === undefined || !isReadyToRead(replica, of.epoch)) {
    deadlines.after(READY_LOOK_MS, () => loadWhenReady(ports, of));
    return;
  }
  if (replica.awaitsStartCheck && waitedMs < START_CHECK_MS_MAX) {
    deadlines.after(READY_LOOK_MS, () => loadWhenReady(ports, of, { lastError, waitedMs: waitedMs + READY_LOOK_MS }));
    return;
  }
  // At a first attempt, other partitions are about to take most of the free memory.
  const hadBytes = memory.unloaded.has(of) ? memory.brokerFreeBytes : 0;
  const meter = new LoadMeter(memory);
  memory.add(meter);
  of.read(replica, meter).then(
    () => {
      memory.remove(meter);
      memory.unloaded.delete(of);
      memory.onLoaded();
    },
    (error: unknown) => {
      memory.remove(meter);
      const { neededBytes, memoryBytes } = meter;
      if (neededBytes !== null)
        return leaveUnloaded(ports, of, { neededBytes, hadBytes: Math.max(hadBytes, memoryBytes) });
      // Damaged records fail every attempt in the same way until they are repaired.
      const fields = { partition: of.index, error: String(error) };
      if (fields.error !== lastError)
        ports.logger.error(`cannot load ${of.what} from the coordinator partition; retrying`, fields);
      deadlines.after(READ_AGAIN_MS, () => loadWhenReady(ports, of, { lastError: fields.error, waitedMs }));
    },
  );
}

/** The partition's records stay as they are, and its clients get COORDINATOR_LOAD_IN_PROGRESS. */
function leaveUnloaded(
  ports: LoadingPorts,
  of: Loading,
  { neededBytes, hadBytes }: { neededBytes: number; hadBytes: number },
): void {
  const { memory, deadlines, logger } = ports;
  memory.unloaded.set(of, neededBytes);
  let missingBytes = -memory.brokerFreeBytes;
  for (const bytes of memory.unloaded.values()) missingBytes += bytes;
  const heapMebibytes = Math.max(1, Math.ceil(missingBytes / STATE_HEAP_SHARE / MEBIBYTE));
  const advice = `raise the broker's heap by ${heapMebibytes} MiB (a pod's memory limit by ${2 * heapMebibytes} MiB)`;
  logger.error("coordinator partition not loaded: its state does not fit in memory", {
    kind: memory.kind,
    partition: of.index,
    neededBytes: Math.ceil(neededBytes),
    advice,
  });
  const wantedBytes = Math.min(neededBytes, hadBytes * ROOM_FACTOR);
  const look = (): void => {
    if (!of.isWanted() || memory.brokerFreeBytes >= wantedBytes) loadWhenReady(ports, of);
    else deadlines.after(ROOM_LOOK_MS, look);
  };
  deadlines.after(ROOM_LOOK_MS, look);
}
