import type { Move } from "../clients/copier.ts";
import type { ReadLog } from "../clients/log-reader.ts";
import { type ExpectedLog, nameOfLog, restoredOutcomesOf } from "./invariant-23-restored-records.ts";
import type { LoggedRecord } from "./logged-record.ts";
import type { AskedTransaction } from "./transactions.ts";

export const RESTORED_TRANSACTIONS = 24;

/** A transaction that its producer has asked to commit. */
export interface SourceTransaction extends AskedTransaction {
  /** By the name of the log: all its records, also those after any restore point. */
  readonly records: Map<string, LoggedRecord[]>;
}

/** By name. */
export interface SourceTransactions {
  readonly transactions: ReadonlyMap<string, SourceTransaction>;
  /** The moves of the transactions that had lost a record before the restore point was stored. */
  readonly excused: ReadonlyMap<string, readonly Move[]>;
}

export interface RestoredLog {
  readonly expected: ExpectedLog;
  readonly read: ReadLog;
}

/** What a `read_committed` consumer of the restored cluster has seen of each transaction. */
export class RestoredTransactions {
  /** By name: where a record is visible. */
  readonly #shown = new Map<string, string>();
  /** By name: where a record is aborted or missing. */
  readonly #hidden = new Map<string, string>();
  readonly #source: ReadonlyMap<string, SourceTransaction>;
  readonly #excused: SourceTransactions["excused"];

  constructor({ transactions, excused }: SourceTransactions, logs: readonly RestoredLog[]) {
    this.#source = transactions;
    this.#excused = excused;
    for (const log of logs) if (!log.expected.isInternal) this.#note(log);
    for (const name of excused.keys()) {
      this.#shown.delete(name);
      this.#hidden.delete(name);
    }
  }

  #note({ expected, read }: RestoredLog): void {
    const log = nameOfLog(expected);
    const outcomes = restoredOutcomesOf(expected, read);
    for (const { offset, transaction } of expected.records) {
      if (transaction === null) continue;
      // Compaction removes a record only after its marker.
      const isVisible = read.records.get(offset)?.isVisible ?? outcomes.get(offset) ?? false;
      (isVisible ? this.#shown : this.#hidden).set(transaction, `${log} offset ${offset}`);
    }
    for (const [name, { records }] of this.#source) {
      const beyond = records.get(log)?.find(({ offset }) => offset >= expected.endOffset);
      if (beyond !== undefined) this.#hidden.set(name, `${log} offset ${beyond.offset}, beyond the restore point`);
    }
  }

  get count(): number {
    return this.#shown.size;
  }

  /**
   * Each transaction is wholly visible or not at all. It is visible if its commit was confirmed before `confirmedMs`,
   * and only if its producer has asked for the commit and the source has not aborted it.
   */
  problem(confirmedMs: number): string | null {
    for (const [name, where] of this.#shown) {
      const [source, hidden] = [this.#source.get(name), this.#hidden.get(name)];
      if (hidden !== undefined) return `transaction ${name} is torn: visible at ${where}, but not at ${hidden}`;
      if (source === undefined || source.ending?.isCommitted === false) {
        return `transaction ${name} is visible at ${where}, but the source never committed it`;
      }
    }
    for (const [name, where] of this.#hidden) {
      const { ending = null } = this.#source.get(name) ?? {};
      if (ending?.isCommitted !== true || ending.atMs >= confirmedMs) continue;
      return `transaction ${name} was committed before the restore point, but is not visible at ${where}`;
    }
    return null;
  }

  /** A group's offset is that of its last visible transaction, so that each input is consumed once. */
  offsetProblem({ group, partition, offset }: { group: string; partition: number; offset: number }): string | null {
    const isOwn = (move: Move): boolean => move.group === group && move.partition === partition;
    if (this.#excused.values().some((moves) => moves.some((move) => isOwn(move) && move.to === offset))) return null;
    const steps = [...this.#source].flatMap(([name, { moves }]) =>
      moves.filter(isOwn).map((move) => ({ name, ...move })),
    );
    // A copier returns to the log start if its input has lost the records before its position.
    const rewind = steps.findLastIndex(({ name, from, to }) => to < from && !this.#hidden.has(name));
    const what = `group ${group} continues at ${offset} in partition ${partition}`;
    const ahead = steps.slice(Math.max(0, rewind)).find(({ name, to }) => to > offset && this.#shown.has(name));
    if (ahead !== undefined) return `${what}, but the visible transaction ${ahead.name} has consumed up to ${ahead.to}`;
    if (offset < 0 || steps.some(({ name, to }) => to === offset && !this.#hidden.has(name))) return null;
    return `${what}, but no visible transaction has committed that offset`;
  }
}
