import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import type { MarkOffsets } from "../clients/assigned-copier.ts";
import type { Facts } from "./facts.ts";

/** No request is in flight for longer. */
const IN_FLIGHT_MS_MAX = 30_000;
const NO_OFFSET = -1;

interface Mark extends MarkOffsets {
  readonly startMs: number;
  /** When the plain commit was confirmed; infinite if it was not. */
  confirmedMs: number;
  /** The plain commit failed or had no response, and the transaction may commit the staged offset. */
  mayCommitStaged: boolean;
}

/** Whether `mark` is certain to precede `last` in the coordinator's log, if it is in the log at all. */
const precedes = (mark: Mark, last: Mark): boolean =>
  mark.confirmedMs === Number.POSITIVE_INFINITY
    ? mark.startMs < last.confirmedMs - IN_FLIGHT_MS_MAX
    : mark.confirmedMs < last.startMs;

/**
 * The committed offset of a partition is that of the last record, also when a transaction has staged an earlier one
 * whose marker came later; and so it is after the coordinator has reloaded its log.
 */
export class CommittedOffsets {
  readonly #facts: Facts;
  readonly #marks = new Map<string, Mark[]>();

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  /** See `PositionObserver`. */
  marking(group: string, offsets: MarkOffsets): (isConfirmed: boolean) => void {
    const startMs = this.#facts.nowMs;
    const mark: Mark = { ...offsets, startMs, confirmedMs: Number.POSITIVE_INFINITY, mayCommitStaged: false };
    this.#marksOf(group).push(mark);
    return (isConfirmed) => {
      if (isConfirmed) mark.confirmedMs = this.#facts.nowMs;
      else mark.mayCommitStaged = true;
    };
  }

  /**
   * A paused client reads its response late. The response must be the last mark that was confirmed before the request,
   * or a mark that may follow that mark in the log.
   */
  askingMark(group: string): (offset: number) => void {
    const marks = this.#marksOf(group);
    const confirmed = marks.filter(({ confirmedMs }) => confirmedMs < Number.POSITIVE_INFINITY);
    return (offset) => {
      const lost = this.#facts.lossesOf({ topic: OFFSETS_TOPIC, owner: group }).flatMap(({ records }) => records);
      const isLost = ({ startMs, confirmedMs }: Mark): boolean =>
        lost.some(({ owner, writtenAtMs }) => owner === group && writtenAtMs >= startMs && writtenAtMs <= confirmedMs);
      const last = confirmed.findLast((mark) => !isLost(mark));
      if (last !== undefined) this.#facts.counters.markedOffsets++;
      const allowed = marks
        .filter((mark) => last === undefined || !precedes(mark, last))
        .flatMap((mark) => (mark.mayCommitStaged || isLost(mark) ? [mark.staged, mark.plain] : [mark.plain]));
      if (last === undefined) allowed.push(NO_OFFSET);
      if (allowed.includes(offset)) return;
      this.#facts.fail(14, `group ${group} fetched offset ${offset}; the last record has one of ${allowed.join(", ")}`);
    };
  }

  #marksOf(group: string): Mark[] {
    let marks = this.#marks.get(group);
    if (marks === undefined) this.#marks.set(group, (marks = []));
    return marks;
  }
}
