import { topicPartitionKey } from "../../client/topic-partition.ts";
import { barText, bytesText, counted, spanText } from "../terminal/units.ts";
import type { Progressing } from "../../client/admin/reassign-admin.ts";

interface Leg {
  totalBytes: number;
  missingBytes: number;
  isThere: boolean;
  /** The latest poll has no sizes, so both are out of date or 0. */
  isUnknown: boolean;
}

/** Progress of several reassignments since the watch began. A reassignment that is no longer listed is complete. */
export class ReassignProgress {
  readonly #legs = new Map<string, Leg>();
  readonly #missingAtStartBytes: number;

  constructor(moving: readonly Progressing[]) {
    this.update(moving);
    this.#missingAtStartBytes = this.#sum(({ missingBytes }) => missingBytes);
  }

  /** What is under way now. */
  update(moving: readonly Progressing[]): void {
    const here = new Set(moving.map(topicPartitionKey));
    for (const [key, leg] of this.#legs)
      if (!here.has(key)) Object.assign(leg, { missingBytes: 0, isThere: true, isUnknown: false });
    for (const one of moving) {
      const before = this.#legs.get(topicPartitionKey(one));
      // What is written meanwhile is to be copied, too; what was not known yet is taken as it was.
      const missingBytes = one.missingBytes ?? before?.missingBytes ?? 0;
      const totalBytes = Math.max(one.totalBytes ?? 0, before?.totalBytes ?? 0, missingBytes);
      const isUnknown = one.missingBytes === null;
      this.#legs.set(topicPartitionKey(one), { totalBytes, missingBytes, isThere: false, isUnknown });
    }
  }

  /** One line for people. @param seconds  Since the first look, ≥ 0. */
  text(seconds: number): string {
    const all = this.#legs.size;
    const there = [...this.#legs.values()].filter(({ isThere }) => isThere).length;
    const unknown = this.#sum(({ isUnknown }) => Number(isUnknown));
    if (unknown > 0) return `${there} of ${all} partitions; the size of ${counted(unknown, "partition")} is unknown`;
    const total = this.#sum(({ totalBytes }) => totalBytes);
    const missing = this.#sum(({ missingBytes }) => missingBytes);
    const share = total === 0 ? there / Math.max(1, all) : 1 - missing / total;
    const amount = `${bytesText(total - missing)} of ${bytesText(total)}`;
    const bar = barText(there === all ? 1 : share);
    return `${there} of ${all} partitions ${bar}  ${amount}${this.#pace(missing, seconds)}`;
  }

  /** How fast it was so far, and how long the rest takes at that. */
  #pace(missingBytes: number, seconds: number): string {
    const copied = this.#missingAtStartBytes - missingBytes;
    if (seconds < 1 || copied <= 0) return "";
    const rate = copied / seconds;
    const left = missingBytes === 0 ? "" : `, ${spanText(missingBytes / rate)} left`;
    return `, ${bytesText(rate)}/s${left}`;
  }

  #sum(of: (leg: Leg) => number): number {
    let sum = 0;
    for (const leg of this.#legs.values()) sum += of(leg);
    return sum;
  }
}
