import type { SeededRandom } from "../../harness/random.ts";
import type { FileFaultName } from "./file-faults.ts";

const kindWeights = {
  segment: 8,
  partitionFile: 4,
  abortedIndex: 2,
  brokerFile: 3,
  loseLogEnd: 1,
  loseDirectory: 1,
  revertDirectory: 1,
  revertVolume: 1,
  failRead: 1,
  failWrite: 1,
  failSync: 2,
  fillPool: 2,
  remount: 1,
  damageSyncedEverywhere: 3,
} as const;

/** Added in seeds with a write-ahead log. */
const walKindWeights = { walFile: 12, failWal: 2 } as const;

const fileFaultWeights: Readonly<Record<Exclude<FileFaultName, "flipEpoch">, number>> = {
  flipBit: 5,
  zeroBlock: 1,
  misdirectBlock: 1,
  failPage: 1,
  truncate: 2,
  lose: 2,
  revert: 1,
};

/** Share of the suitable seeds in which all copies of a batch are destroyed. */
const DESTROYING_SHARE = 0.1;

/** How a seed damages disks. */
export interface DamagePlan {
  /** Mean time between two faults. */
  readonly intervalMs: number;
  /** Each entry is equally likely. */
  readonly kinds: readonly (keyof typeof kindWeights | keyof typeof walKindWeights)[];
  readonly fileFaults: readonly FileFaultName[];
  /** When all copies of a batch of `topic` are destroyed, from the first fault on; null: never. */
  readonly destroysAtMs: number | null;
  readonly topic: string;
  /** No fault damages a batch header, or a file other than a segment. */
  readonly hitsOnlyRecords?: boolean;
}

/** The modes of `--with` that repeat one disk fault, whose effect shows too rarely among the others. */
const FOCUSED_DAMAGE = {
  "flipped-epochs": { kinds: ["segment"], fileFaults: ["flipEpoch"], intervalMs: 300, destroysAtMs: null },
  "synced-damage": { kinds: ["damageSyncedEverywhere"], intervalMs: 1200, destroysAtMs: null, hitsOnlyRecords: true },
} as const satisfies Record<string, Partial<DamagePlan>>;
export type DamageFocus = keyof typeof FOCUSED_DAMAGE;

export const isDamageFocus = (mode: string): mode is DamageFocus => Object.hasOwn(FOCUSED_DAMAGE, mode);

/** Each seed omits some kinds and favours others, so that rare combinations occur. */
function weighted<Name extends string>(random: SeededRandom, weights: Readonly<Record<Name, number>>): Name[] {
  const names = Object.keys(weights) as Name[];
  const drawn = names.flatMap((name) => new Array<Name>(weights[name] * random.pick([0, 1, 1, 3])).fill(name));
  return drawn.length === 0 ? names : drawn;
}

/**
 * Sets the brokers' scrub interval in `config`.
 * `mayDestroy`: no client derives anything from the records of `topic`, so that skipping some is only a loss of these.
 */
export function damagePlanOf(
  random: SeededRandom,
  what: {
    config: Record<string, string>;
    topic: string;
    isDense: boolean;
    mayDestroy: boolean;
    focus: DamageFocus | undefined;
    hasWal: boolean;
  },
): DamagePlan {
  what.config["log.scrub.interval.ms"] = String(random.pick([3000, 10_000]));
  if (what.focus === "synced-damage") what.config["log.unsynced.max.age.ms"] = "1000";
  return {
    intervalMs: random.pick(what.isDense ? [300, 600, 1200] : [1000, 2500]),
    kinds: [...weighted(random, kindWeights), ...(what.hasWal ? weighted(random, walKindWeights) : [])],
    fileFaults: weighted(random, fileFaultWeights),
    destroysAtMs: what.mayDestroy && random.chance(DESTROYING_SHARE) ? random.between(3000, 10_000) : null,
    topic: what.topic,
    ...(what.focus && FOCUSED_DAMAGE[what.focus]),
  };
}
