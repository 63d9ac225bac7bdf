import type { BrokerId } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";

/** The state of one partition on this broker. It is derived, never stored; docs/architecture.md has a diagram. */
export type ReplicaState =
  /** Not elected. The replica waits for its first row, or for the work in progress on its log. */
  | "opening"
  /** Follows a partition that is being restored. */
  | "followingRestore"
  | "following"
  /** The partition has no leader that this replica may copy, or the replica was removed and only keeps its files. */
  | "offline"
  /** Elected from outside the ISR and ELR. Tiering compares the log with the object store. */
  | "checkingStore"
  /** Elected during a restore. Backup loads the restore point into the log. */
  | "loading"
  /** Leads as soon as the work in progress on its log has finished. */
  | "elected"
  /** Leads only so that the followers can copy the restore point. */
  | "replicatingRestore"
  | "serving"
  /** Has stopped leading, because a follower has records that this log lacks. */
  | "resigned"
  /** A write or fsync has failed, or the log has a newer leader epoch than the row. Recovery creates a new replica. */
  | "failed"
  | "closed";

/** The role that handlers and `tidemark_partitions` see. */
export type ReplicaRole = "opening" | "leader" | "follower" | "offline";

export interface Permits {
  readonly role: ReplicaRole;
  readonly replicatesAs: "leader" | "follower" | null;
  /** This broker is the elected leader, and has a Term. */
  readonly term: boolean;
  /** Accept records and markers from producers and coordinators. */
  readonly write: boolean;
  /** Return records to consumers and coordinators. */
  readonly read: boolean;
  /** Change the log before it leads; see LogPreparation. */
  readonly prepare: boolean;
  /** Write remote segments and manifests of tiered storage. */
  readonly tier: boolean;
  /** Upload records for restore points. */
  readonly backUp: boolean;
}

const NONE = { replicatesAs: null, term: false, write: false, read: false, prepare: false, tier: false, backUp: false };
const TERM = { ...NONE, term: true };

/** What each state permits. */
export const PERMITS: Readonly<Record<ReplicaState, Permits>> = {
  opening: { ...NONE, role: "opening" },
  followingRestore: { ...NONE, role: "opening", replicatesAs: "follower" },
  following: { ...NONE, role: "follower", replicatesAs: "follower", read: true },
  offline: { ...NONE, role: "offline" },
  checkingStore: { ...TERM, role: "opening", prepare: true, tier: true },
  loading: { ...TERM, role: "opening", prepare: true },
  elected: { ...TERM, role: "opening" },
  replicatingRestore: { ...TERM, role: "opening", replicatesAs: "leader" },
  serving: { ...TERM, role: "leader", replicatesAs: "leader", write: true, read: true, tier: true, backUp: true },
  resigned: { ...TERM, role: "offline" },
  failed: { ...NONE, role: "offline" },
  closed: { ...NONE, role: "offline" },
};

/** The events that are legal in every state except `failed` and `closed`, and the states that they lead to. */
const FROM_ANY = {
  assign: "opening",
  elect: "elected",
  electUnchecked: "checkingStore",
  electUnloaded: "loading",
  fail: "failed",
  close: "closed",
} as const;

/** The other events, as `{ from: to }`. */
const FROM_SOME = {
  follow: { opening: "following" },
  followRestore: { opening: "followingRestore" },
  goOffline: { opening: "offline" },
  storeChecked: { checkingStore: "elected" },
  loaded: { loading: "elected" },
  lead: { elected: "serving" },
  leadRestore: { elected: "replicatingRestore" },
  restored: { replicatingRestore: "serving", followingRestore: "following" },
  resign: { serving: "resigned", replicatingRestore: "resigned" },
} as const;

export type ReplicaEvent = keyof typeof FROM_ANY | keyof typeof FROM_SOME;

export const EVENTS = Object.keys({ ...FROM_ANY, ...FROM_SOME }) as readonly ReplicaEvent[];

const isFromAny = (event: ReplicaEvent): event is keyof typeof FROM_ANY => event in FROM_ANY;

export const isFinal = (state: ReplicaState): boolean => state === "failed" || state === "closed";

/** The state after `event`; null if the event is illegal in `state`. */
export function nextState(state: ReplicaState, event: ReplicaEvent): ReplicaState | null {
  if (isFromAny(event)) return isFinal(state) ? null : FROM_ANY[event];
  const targets: Partial<Record<ReplicaState, ReplicaState>> = FROM_SOME[event];
  return targets[state] ?? null;
}

/** The replica of broker `me` gets the row `next`. `current` is null before the first row. */
export interface RowChange {
  readonly me: BrokerId;
  readonly current: PartitionRow | null;
  readonly next: PartitionRow;
}

/**
 * A row replaces the current row only if the controller created it later: late and repeated rows change nothing,
 * and epochs never decrease.
 */
export function acceptsRow({ current, next }: RowChange): boolean {
  if (current === null) return true;
  return next.partitionEpoch > current.partitionEpoch && next.leaderEpoch >= current.leaderEpoch;
}

/** The restore point is not yet on every replica that may be elected (docs/adr/0049). */
export const isRestoring = (row: PartitionRow | null): boolean => row?.awaitsRestore === true;

/** The event that an accepted row causes; null if the state stays. No row causes an illegal event. */
export function eventOfRow(state: ReplicaState, { me, current, next }: RowChange): ReplicaEvent | null {
  const assignment = assignmentOf(next, me);
  if (current?.leaderEpoch !== next.leaderEpoch || current.leader !== next.leader) return assignment;
  if (current.replicas.includes(me) !== next.replicas.includes(me)) return assignment;
  if (state === "checkingStore" && assignment === "elect") return "storeChecked";
  if (next.leader === me && current.awaitsStore !== next.awaitsStore) return assignment;
  if (isRestoring(next)) return isRestoring(current) ? null : assignment;
  return nextState(state, "restored") === null ? null : "restored";
}

function assignmentOf(row: PartitionRow, me: BrokerId): ReplicaEvent {
  if (row.leader !== me || !row.replicas.includes(me)) return "assign";
  if (row.awaitsStore === true) return "electUnchecked";
  return isRestoring(row) ? "electUnloaded" : "elect";
}
