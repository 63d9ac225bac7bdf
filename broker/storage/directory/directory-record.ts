import type { BrokerId, Incarnation, PartitionIndex, StorageId, TopicId } from "#base/ids.ts";
import { flag, list, nullable, object, optional, text, whole } from "#base/shape.ts";
import type { HostIdentity } from "#ports/host-identity.ts";

/** Processes that start and never register make the list grow. The oldest entry and the newest ones are kept. */
const PROCESSES_MAX = 16;

export interface StoredPartitionName {
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
}

/** A process that ran in the directory. The registration sends it as a `Predecessor`. */
export interface EarlierProcess {
  readonly incarnation: Incarnation | null;
  readonly hasPageCache?: boolean;
}

/** The owner of a data directory. */
export interface Owner {
  /** "" until the directory belongs to a cluster. */
  readonly clusterId: string;
  readonly brokerId: BrokerId;
  readonly storageId: StorageId;
}

/** What is stored about a data directory as a whole, in both checksummed checkpoint files. */
export interface DirectoryState {
  readonly owner: Owner;
  /** The processes that ran here, oldest first, from the last one that is known to have registered. */
  readonly processes: readonly EarlierProcess[];
  /** Identifies the page cache of the last process; see `hostOf`. */
  readonly pageCache: string | null;
  /** See HostIdentity. */
  readonly directoryId: string | null;
  /** Partition directories that the last process did not open: its clean stop says nothing about them. */
  readonly notOpened: readonly string[];
  /** Partitions that may be incomplete, and that have not been reported to a controller yet. */
  readonly unreported: readonly StoredPartitionName[];
  /** A second copy of that setting from the cluster's metadata; null if unknown. */
  readonly isPlaintextRefused: boolean | null;
}

export const directoryStateShape = object({
  owner: object({ clusterId: text, brokerId: whole(0), storageId: text }),
  processes: list(object({ incarnation: nullable(text), hasPageCache: optional(flag) })),
  pageCache: nullable(text),
  directoryId: nullable(text),
  notOpened: list(text),
  unreported: list(object({ topicId: text, partition: whole(0) })),
  isPlaintextRefused: nullable(flag),
});

export const newState = (owner: Owner): DirectoryState => ({
  owner,
  processes: [],
  pageCache: null,
  directoryId: null,
  notOpened: [],
  unreported: [],
  isPlaintextRefused: null,
});

export type Host = Pick<DirectoryState, "pageCache" | "directoryId">;

/** `pageCache` is equal for two processes if the unsynced writes of the first are still there for the second. */
export const hostOf = ({ bootId, device, mountId, superblockId, directoryId }: HostIdentity): Host => ({
  pageCache: `${bootId} ${device} ${superblockId ?? mountId}`,
  directoryId: directoryId ?? null,
});

export function withProcess(processes: readonly EarlierProcess[], next: EarlierProcess): readonly EarlierProcess[] {
  const all = [...processes.filter(({ incarnation }) => incarnation !== next.incarnation), next];
  return all.length > PROCESSES_MAX ? all.toSpliced(1, 1) : all;
}

export const lastIncarnationOf = (state: DirectoryState | null): Incarnation | null =>
  state?.processes.at(-1)?.incarnation ?? null;
