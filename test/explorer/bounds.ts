/** Why a broker is down. */
export type Outage = "stop" | "crash" | "powerLoss" | "diskLoss";

/**
 * - `powerLoss`: any unsynced end of the log is lost.
 * - `gap`: a power loss takes one unsynced record, and leaves the later ones.
 * - `lostEnd`: a crash, after which any end of the log is missing.
 * - `damage`: one offset of a replica becomes unreadable.
 * - `lag`: a follower leaves the ISR.
 * - `delay`: a broker's rows and ISR proposals arrive late, and the controller may fence it meanwhile.
 */
export const FAULTS = ["stop", "crash", "powerLoss", "diskLoss", "gap", "lostEnd", "damage", "lag", "delay"] as const;

/**
 * Power losses after which recovery finds a tear. They need `isFlushed`. Intact records may follow the tear.
 * - `tornTail`: only a write that was not acknowledged is lost.
 * - `damagedTail`: damage takes any end of the log, and looks like a tear unless a checkpoint shows the loss.
 */
export const TEARS = ["tornTail", "damagedTail"] as const;

export type Fault = (typeof FAULTS)[number] | (typeof TEARS)[number];

/** How often each kind of step may occur in one history. Omitted: never. */
export interface Budget {
  readonly writes: number;
  readonly faults: number;
  /** Reassignments, cancellations and healing. */
  readonly moves?: number;
  readonly deletions?: number;
  /** One replica, leader or follower, deletes expired records. */
  readonly retentions?: number;
  readonly demotions?: number;
  /** The hand-over from a demoted leader times out, and the controller elects another leader. */
  readonly stuckHandOvers?: number;
  /** Expired waits and forced elections. */
  readonly endedWaits?: number;
}

export interface Bounds {
  readonly brokers: number;
  readonly replicas: readonly number[];
  readonly minIsr: number;
  readonly faults: readonly Fault[];
  readonly budget: Budget;
  /** `flush.messages=1`. */
  readonly isFlushed?: true;
  /** The assignments that an administrator may request. */
  readonly targets?: readonly (readonly number[])[];
  readonly heals?: true;
  /** The metadata is recovered at most once, from the current row or from the first one. This uses no budget. */
  readonly recoversFrom?: "current" | "first";
}

const PAIR = { brokers: 2, replicas: [0, 1] };
const PAIR_AND_SPARE = { brokers: 3, replicas: [0, 1] };
const THREE = { brokers: 3, replicas: [0, 1, 2], minIsr: 2 };

/** The searches of `make ci`. */
export const SMALL = {
  outages: { ...THREE, faults: ["crash", "powerLoss", "diskLoss"], budget: { writes: 1, faults: 2 } },
  "lost-ends": { ...PAIR, minIsr: 1, faults: ["crash", "lostEnd"], budget: { writes: 2, faults: 2, endedWaits: 1 } },
  cancellations: {
    ...PAIR_AND_SPARE,
    minIsr: 2,
    faults: ["lag", "diskLoss"],
    targets: [[0, 1, 2]],
    budget: { writes: 1, faults: 2, moves: 2 },
  },
  removals: {
    brokers: 2,
    replicas: [0],
    minIsr: 1,
    faults: ["powerLoss", "diskLoss"],
    targets: [[1]],
    budget: { writes: 1, faults: 2, moves: 2, endedWaits: 1 },
  },
  healing: {
    ...PAIR_AND_SPARE,
    minIsr: 2,
    faults: ["stop", "diskLoss"],
    heals: true,
    budget: { writes: 1, faults: 2, moves: 1 },
  },
  deletions: { ...PAIR, minIsr: 1, faults: ["stop"], budget: { writes: 2, faults: 2, deletions: 1, endedWaits: 1 } },
  retention: { ...PAIR, minIsr: 2, faults: ["stop", "lostEnd"], budget: { writes: 2, faults: 1, retentions: 1 } },
  "emptied-logs": {
    ...PAIR,
    minIsr: 1,
    faults: ["powerLoss", "lostEnd"],
    budget: { writes: 2, faults: 2, retentions: 1 },
  },
  recoveries: {
    ...PAIR,
    minIsr: 1,
    faults: ["stop"],
    recoversFrom: "first",
    budget: { writes: 2, faults: 1, retentions: 1 },
  },
  "deletions-after-recovery": {
    ...PAIR,
    minIsr: 1,
    faults: ["lostEnd"],
    recoversFrom: "current",
    budget: { writes: 2, faults: 1, retentions: 1 },
  },
  gaps: { ...PAIR, minIsr: 2, faults: ["powerLoss", "gap"], budget: { writes: 2, faults: 2, endedWaits: 1 } },
  flushed: { ...PAIR, minIsr: 2, isFlushed: true, faults: ["powerLoss", "diskLoss"], budget: { writes: 2, faults: 2 } },
  tears: { ...PAIR, minIsr: 1, isFlushed: true, faults: TEARS, budget: { writes: 2, faults: 2, endedWaits: 1 } },
  damage: {
    ...PAIR,
    minIsr: 1,
    faults: ["damage", "powerLoss"],
    targets: [[1]],
    budget: { writes: 1, faults: 2, moves: 1 },
  },
  delays: { ...PAIR, minIsr: 1, faults: ["delay", "lag", "diskLoss"], budget: { writes: 1, faults: 3 } },
  demotions: {
    ...THREE,
    faults: ["crash", "delay"],
    budget: { writes: 1, faults: 1, demotions: 1, stuckHandOvers: 1 },
  },
  "demoted-pair": {
    ...PAIR,
    minIsr: 1,
    faults: ["lag", "lostEnd"],
    budget: { writes: 1, faults: 1, demotions: 2, stuckHandOvers: 2 },
  },
  "demoted-elr": {
    ...PAIR,
    minIsr: 2,
    faults: ["lag", "crash", "lostEnd"],
    budget: { writes: 1, faults: 2, demotions: 1, stuckHandOvers: 1 },
  },
} as const satisfies Record<string, Bounds>;

const TORN = { isFlushed: true, faults: TEARS } as const;

/** The searches of `make nightly`. */
export const LARGE = {
  "pair-tears": { ...PAIR, ...TORN, minIsr: 2, budget: { writes: 2, faults: 2, endedWaits: 1 } },
  "three-tears-1": { ...THREE, ...TORN, minIsr: 1, budget: { writes: 1, faults: 3, endedWaits: 1 } },
  "three-tears-2": { ...THREE, ...TORN, budget: { writes: 1, faults: 3, endedWaits: 1 } },
  "three-outages": { ...THREE, faults: ["crash", "powerLoss", "lag"], budget: { writes: 1, faults: 3, endedWaits: 1 } },
  "three-lost-ends": { ...THREE, faults: ["crash", "lostEnd"], budget: { writes: 1, faults: 3, endedWaits: 1 } },
  "three-delays": { ...THREE, faults: ["delay", "lag", "diskLoss"], budget: { writes: 1, faults: 3 } },
  "three-flushed": {
    ...THREE,
    isFlushed: true,
    faults: ["powerLoss", "lag"],
    budget: { writes: 1, faults: 3, endedWaits: 1 },
  },
  "long-demotions": {
    ...THREE,
    faults: ["lag", "powerLoss"],
    budget: { writes: 1, faults: 2, demotions: 1, stuckHandOvers: 1 },
  },
  "two-demotions": {
    ...THREE,
    minIsr: 1,
    faults: ["lag", "lostEnd"],
    budget: { writes: 1, faults: 1, demotions: 2, stuckHandOvers: 2 },
  },
  "demoted-moves": {
    ...PAIR_AND_SPARE,
    minIsr: 2,
    faults: ["lag", "damage"],
    targets: [[2, 1]],
    budget: { writes: 1, faults: 1, moves: 1, demotions: 1, stuckHandOvers: 1 },
  },
  "long-moves": {
    ...PAIR_AND_SPARE,
    minIsr: 2,
    faults: ["lag", "powerLoss"],
    targets: [[2, 1]],
    budget: { writes: 1, faults: 2, moves: 2, endedWaits: 1 },
  },
  "long-healing": {
    ...PAIR_AND_SPARE,
    minIsr: 1,
    faults: ["stop", "diskLoss"],
    heals: true,
    budget: { writes: 1, faults: 2, moves: 2, endedWaits: 1 },
  },
  "delayed-moves": {
    brokers: 2,
    replicas: [0],
    minIsr: 1,
    faults: ["delay", "diskLoss"],
    targets: [[1]],
    budget: { writes: 1, faults: 3, moves: 3 },
  },
  "long-deletions": {
    ...PAIR,
    minIsr: 1,
    faults: ["stop"],
    budget: { writes: 3, faults: 3, deletions: 1, endedWaits: 2 },
  },
  "removed-deletions": {
    ...PAIR,
    minIsr: 1,
    faults: ["powerLoss"],
    targets: [[0]],
    budget: { writes: 2, faults: 2, moves: 1, deletions: 1, endedWaits: 1 },
  },
  "long-retention": {
    ...PAIR,
    minIsr: 2,
    faults: ["stop", "lostEnd"],
    budget: { writes: 2, faults: 2, retentions: 1, endedWaits: 1 },
  },
  "repeated-losses": {
    ...PAIR,
    minIsr: 2,
    faults: ["stop", "lostEnd"],
    budget: { writes: 2, faults: 3, retentions: 1, endedWaits: 1 },
  },
  "deletions-after-loss": {
    ...PAIR,
    minIsr: 1,
    faults: ["powerLoss", "lostEnd"],
    budget: { writes: 2, faults: 3, retentions: 1 },
  },
  "long-gaps": {
    ...PAIR,
    minIsr: 1,
    faults: ["powerLoss", "gap"],
    budget: { writes: 3, faults: 2, deletions: 1, endedWaits: 1 },
  },
  "long-damage": {
    ...PAIR,
    minIsr: 2,
    faults: ["damage", "powerLoss"],
    budget: { writes: 2, faults: 3, endedWaits: 1 },
  },
} as const satisfies Record<string, Bounds>;

const RECOVERED = { ...PAIR, minIsr: 1, faults: ["stop"] } as const;

/** These searches find the violations that docs/development/testing.md lists. They run only by name. */
export const FAILING = {
  "recovery-after-loss": { ...RECOVERED, recoversFrom: "current", budget: { writes: 2, faults: 2, endedWaits: 1 } },
  "forgotten-loss": {
    ...RECOVERED,
    recoversFrom: "first",
    budget: { writes: 2, faults: 2, retentions: 1, endedWaits: 1 },
  },
} as const satisfies Record<string, Bounds>;

/** The default configuration with a spare broker. Each random walk gets some of these faults and budgets. */
export const WALKED = {
  ...THREE,
  brokers: 4,
  faults: FAULTS,
  targets: [
    [3, 1, 2],
    [0, 1, 3],
    [0, 1, 2],
  ],
  heals: true,
  budget: {
    writes: 4,
    faults: 5,
    moves: 3,
    deletions: 1,
    retentions: 3,
    demotions: 2,
    stuckHandOvers: 2,
    endedWaits: 2,
  },
} as const satisfies Bounds & { budget: Required<Budget> };

/** The number of walks in `make ci` and in `make nightly`. */
export const WALK_COUNTS = { small: 2000, large: 100_000 } as const;
