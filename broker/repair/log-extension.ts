import { FIRST_OFFSET, type LeaderEpoch, NO_BROKER, NO_EPOCH, offset } from "#base/ids.ts";
import { epochBefore } from "../replication/leader-epochs.ts";
import type { Replica } from "../replication/replica.ts";
import type { Source, Supply } from "../storage/repair/supply.ts";
import { lastOffsetDeltaOf, leaderEpochOf, recordsCountOf } from "#protocol/records/record-batch.ts";

/*
 * A power loss leaves gaps at different offsets on each replica, and each log ends at its first gap. Together the
 * replicas may have a longer log than any one of them (docs/adr/0053).
 */

const NO_END = offset(Number.MAX_SAFE_INTEGER);

type ExtendedReplica = Pick<Replica, "log" | "rowOrNull" | "isClosed" | "maintain">;

/** The response to a request with `wantsStranded`. */
export const strandedSupply = (batches: readonly Uint8Array[]): Supply =>
  batches.length === 0
    ? { kind: "missing", to: NO_END }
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
  while (isOffline(replica)) {
    const request = { from: replica.log.logEnd, to: NO_END, withTransactions: false, wantsStranded: true };
    const supplies = await Promise.all(sources.map((source) => source(request)));
    await append(
      replica,
      supplies.flatMap((supply) => (supply?.kind === "batches" ? [supply.batches] : [])),
    );
    if (replica.log.logEnd === request.from) return supplies.includes(null) ? "retry" : "done";
  }
  return "done";
}

export const isOffline = ({ rowOrNull, isClosed }: ExtendedReplica): boolean =>
  !isClosed && rowOrNull?.leader === NO_BROKER;

/** @param runs  what each source has at the log end */
async function append(replica: ExtendedReplica, runs: readonly (readonly Uint8Array[])[]): Promise<void> {
  const { log } = replica;
  await replica.maintain(async () => {
    const epoch = epochBefore(log, log.logEnd);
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
 * One leader wrote all batches of an epoch, so they belong to one log. Nothing confirms the start of another epoch, and
 * a compacted batch depends on later records that may be lost.
 */
const continuesEpoch = (batch: Uint8Array, epoch: LeaderEpoch): boolean =>
  leaderEpochOf(batch, 0) === epoch && recordsCountOf(batch, 0) === lastOffsetDeltaOf(batch, 0) + 1;
