import { isTidemarkError } from "#base/errors.ts";
import { higherOffset, type Offset, plusRecords } from "#base/ids.ts";
import type { Replica } from "../replication/replica.ts";
import { addLostPrefix } from "../storage/repair/lost-prefix.ts";
import type { Source, SuppliedStart } from "../storage/repair/supply.ts";
import type { Scheduler } from "../tasks/scheduler.ts";

interface StartHost {
  readonly tasks: Scheduler;
  replicas(): Iterable<Replica>;
  sourcesOf(replica: Replica): readonly Source[] | null;
  onBug(error: unknown): void;
}

/** The response to a replica whose log starts at `to`. */
export function suppliedStart(replica: Replica, { to, isInSync }: { to: Offset; isInSync: boolean }): SuppliedStart {
  const { log, start, highWatermark } = replica;
  // A log that was copied from a leader without its first segments starts above the deleted records too.
  const isUnknown = start.isInferred || (start.confirmed < log.logStart && log.logStart === log.copyStart);
  if (isUnknown) return { offset: start.confirmed, isInSync: false, epochs: null };
  const hasRecords = log.copyStart <= log.logStart && highWatermark >= to;
  const epochs = hasRecords ? log.repair.core.epochs.entries().filter(([, from]) => from < to) : null;
  return { offset: log.logStart, isInSync, epochs };
}

/**
 * Without its checkpoints, a broker cannot tell lost first segments from retention. So each replica with an inferred
 * log start asks the other replicas for theirs, and lists the offsets in between as damaged (docs/adr/0042).
 */
export async function checkStarts(host: StartHost): Promise<"retry" | undefined> {
  const replicas = [...host.replicas()].filter((one) => one.awaitsStartCheck);
  for (const replica of replicas) {
    try {
      if (!host.tasks.isStopped && replica.awaitsStartCheck) replica.start.isChecked = await check(host, replica);
    } catch (error) {
      // A failed log has reported its error, and a broker that shuts down needs no result.
      if (!isTidemarkError(error)) host.onBug(error);
    }
  }
  return replicas.length > 0 ? "retry" : undefined;
}

/** False if the check must be repeated. */
async function check(host: StartHost, replica: Replica): Promise<boolean> {
  const { log, start } = replica;
  const { logStart } = log;
  const sources = host.sourcesOf(replica);
  if (sources === null) return false;
  const request = { from: plusRecords(logStart, -1), to: logStart, withTransactions: false, wantsStart: true };
  const responses = await Promise.all(sources.map((source) => source(request)));
  const starts = responses.flatMap((one) => (one?.kind === "missing" ? (one.start ?? []) : []));
  const from = starts.map(({ offset }) => offset).reduce(higherOffset, start.confirmed);
  if (from >= logStart || sources.length === 0) return true;
  // A replica that is out of sync may have missed a deletion.
  if (starts.length < sources.length && !starts.some(({ isInSync }) => isInSync)) return false;
  for (const { epochs } of starts) {
    if (epochs === null || !(await addLostPrefix(log.repair.core, { from, logStart, epochs }))) continue;
    if (start.isInferred) start.correct(higherOffset(from, start.confirmed));
    replica.notify();
    return true;
  }
  return false;
}
