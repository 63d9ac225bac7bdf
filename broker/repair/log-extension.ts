import { FIRST_OFFSET, type LeaderEpoch, NO_BROKER, NO_EPOCH, type Offset, offset, plusRecords } from "#base/ids.ts";
import { epochBefore } from "../replication/leader-epochs.ts";
import type { Replica } from "../replication/replica.ts";
import type { Source, Supply } from "../storage/repair/supply.ts";
import { baseOffsetOf, lastOffsetDeltaOf, leaderEpochOf, recordsCountOf } from "#protocol/records/record-batch.ts";

/*
 * A power loss leaves gaps at different offsets on each replica, and each log ends at its first gap. Together the
 * replicas may have a longer log than any one of them (docs/adr/0053).
 */

const NO_END = offset(Number.MAX_SAFE_INTEGER);

type ExtendedReplica = Pick<Replica, "log" | "rowOrNull" | "isClosed" | "maintain">;
type Run = readonly Uint8Array[];

/** The response to a request with `wantsStranded`. @param nextStart  where the pending copies have batches again */
export const strandedSupply = (batches: readonly Uint8Array[], nextStart: Offset = NO_END): Supply =>
  batches.length === 0
    ? { kind: "missing", to: nextStart }
    : {
        kind: "batches",
        batches,
        highWatermark: FIRST_OFFSET,
        supersededEnd: FIRST_OFFSET,
        supersededEpoch: NO_EPOCH,
        uncommitted: null,
      };

/**
 * Appends stranded batches to the log of an offline partition until no source supplies the next one, and syncs them.
 * `retry`: a source that did not respond may have that batch.
 */
export async function extendLog(replica: ExtendedReplica, sources: readonly Source[]): Promise<"done" | "retry"> {
  const { log } = replica;
  while (isOffline(replica)) {
    const from = log.logEnd;
    const { runs, isComplete } = await runsAt(sources, from);
    const epoch = epochBefore(log, from);
    await append(replica, runs, epoch);
    if (log.logEnd > from) continue;
    const hasLaterEpoch = runs.some(([first]) => first !== undefined && leaderEpochOf(first, 0) > epoch);
    const next = hasLaterEpoch ? await nextEpoch(replica, sources) : null;
    if (next !== null && next.epoch > epoch) await append(replica, runs, next.epoch);
    if (log.logEnd === from) return isComplete && next?.isComplete !== false ? "done" : "retry";
  }
  return "done";
}

export const isOffline = ({ rowOrNull, isClosed }: ExtendedReplica): boolean =>
  !isClosed && rowOrNull?.leader === NO_BROKER;

/** The consecutive batches that each source has from this offset on. `isComplete`: every source has responded. */
async function runsAt(sources: readonly Source[], from: Offset): Promise<{ runs: Run[]; isComplete: boolean }> {
  const request = { from, to: NO_END, withTransactions: false, wantsStranded: true };
  const supplies = await Promise.all(sources.map((source) => source(request)));
  const runs = supplies.flatMap((supply) => (supply?.kind === "batches" ? [supply.batches] : []));
  return { runs, isComplete: !supplies.includes(null) };
}

/**
 * The leader epoch that begins at the log end, or −1. A source confirms it with the log's last batch, which shows that
 * the logs have not diverged, followed by two batches of that epoch, because no CRC covers the epoch of a single one.
 * Without such a source, the same single batch on two disks confirms it.
 */
async function nextEpoch(
  { log }: ExtendedReplica,
  sources: readonly Source[],
): Promise<{ epoch: LeaderEpoch; isComplete: boolean }> {
  const limits = { endOffset: log.logEnd, maxBytes: 1 };
  const [last] = log.logEnd > log.copyStart ? await log.read(plusRecords(log.logEnd, -1), limits) : [];
  if (last === undefined) return { epoch: NO_EPOCH, isComplete: true };
  const { runs, isComplete } = await runsAt(sources, baseOffsetOf(last, 0));
  const continuing = runs.filter((run) => run.length > 1 && Buffer.compare(run[0]!, last) === 0);
  const confirmed = continuing.filter(
    ([, first, second]) => second !== undefined && leaderEpochOf(first!, 0) === leaderEpochOf(second, 0),
  );
  const witnesses = confirmed.length === 0 && continuing.length > 1 ? continuing : confirmed;
  const [epoch = NO_EPOCH, ...others] = witnesses.map(([, first]) => leaderEpochOf(first!, 0));
  return { epoch: others.every((other) => other === epoch) ? epoch : NO_EPOCH, isComplete };
}

/** Appends the batches of one leader epoch. @param runs  what each source has at the log end */
async function append(replica: ExtendedReplica, runs: readonly Run[], epoch: LeaderEpoch): Promise<void> {
  const { log } = replica;
  await replica.maintain(async () => {
    const accepted: Uint8Array[] = [];
    for (;;) {
      const candidates = runs.flatMap((run) => run.slice(accepted.length, accepted.length + 1));
      const [batch, ...others] = candidates.filter((candidate) => continuesEpoch(candidate, epoch));
      // Two different batches at one offset prove that one of them is misplaced, but not which one.
      if (batch === undefined || others.some((other) => Buffer.compare(other, batch) !== 0)) break;
      accepted.push(batch);
    }
    if (accepted.length === 0 || !isOffline(replica)) return;
    log.forgetEmptyEpochs();
    if (log.appendAsFollower(Buffer.concat(accepted)).kind === "appended") await log.flush();
  });
}

/**
 * One leader wrote all batches of an epoch, so they belong to one log. A compacted batch depends on later records that
 * may be lost.
 */
const continuesEpoch = (batch: Uint8Array, epoch: LeaderEpoch): boolean =>
  leaderEpochOf(batch, 0) === epoch && recordsCountOf(batch, 0) === lastOffsetDeltaOf(batch, 0) + 1;
