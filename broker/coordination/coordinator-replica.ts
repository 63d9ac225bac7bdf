import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { LeaderEpoch, Offset } from "#base/ids.ts";
import type { HeldTerm, HostedReplica } from "../replication/hosted-replica.ts";

/** Kafka's offsets.commit.timeout.ms. */
export const COMMIT_MS_MAX = 5000;
const READ_BYTES = 1024 * 1024;
/** Followers answer in less than a millisecond. A coordinator that was replaced soon sends its clients to the next. */
const CHECK_MS_MAX = 1000;

/** The replica's term, if it is of `epoch`. A coordinator starts with the row, which may reach the replica later. */
export const termIn = ({ term }: HostedReplica, epoch: LeaderEpoch): HeldTerm | null =>
  term?.epoch === epoch ? term : null;

/**
 * Whether the coordinator of leader epoch `epoch` can read everything that earlier coordinators acknowledged: this
 * broker leads in that epoch, and has committed everything that was in the log when the epoch began.
 */
export const isReadyToRead = (replica: HostedReplica, epoch: LeaderEpoch): boolean =>
  termIn(replica, epoch)?.isReady === true;

/** Calls `done` with 0 once all in-sync replicas have the records up to `lastOffset`, otherwise with an error. */
export const whenCommitted = (replica: HostedReplica, lastOffset: Offset, done: (errorCode: number) => void): void =>
  replica.writes.whenCommitted(lastOffset, { timeoutMs: COMMIT_MS_MAX }, done);

/**
 * For answers that come from memory, without a record that followers take: calls `done` with 0 when no other broker was
 * the coordinator before this call, otherwise with NOT_COORDINATOR. Source: docs/adr/0029.
 */
export function whenNotReplaced(
  replica: HostedReplica | undefined,
  { epoch, timeoutMs = CHECK_MS_MAX }: { epoch: LeaderEpoch; timeoutMs: number | undefined },
  done: (errorCode: number) => void,
): void {
  if (replica === undefined || termIn(replica, epoch) === null) return done(kafkaErrors.NOT_COORDINATOR);
  replica.checkLeader({ timeoutMs }, (errorCode) => done(errorCode === 0 ? 0 : kafkaErrors.NOT_COORDINATOR));
}

/**
 * Hands everything that is committed in a coordinator's partition to `take`, which returns the offset behind the last
 * batch that it was given, or null. Between two reads the broker serves other clients. False when `isWanted` has become
 * false meanwhile. After each read `onProgress` gets the part of the log that was read, above 0 and up to 1.
 */
export async function readCommitted(
  replica: HostedReplica,
  to: {
    clock: Clock;
    isWanted: () => boolean;
    take: (chunks: readonly Uint8Array[]) => Offset | null;
    onProgress: (part: number) => void;
  },
): Promise<boolean> {
  const { logStart } = replica.log;
  let at: Offset = logStart;
  while (at < replica.highWatermark) {
    const result = await replica.read(at, { maxBytes: READ_BYTES, upTo: "highWatermark" });
    if (!to.isWanted()) return false;
    if (result.kind === "refused")
      throw new Error(`reading from offset ${at} failed with error code ${result.errorCode}`);
    const next = to.take(result.chunks);
    if (next === null || next <= at) throw new Error(`no records can be read at offset ${at}`);
    at = next;
    to.onProgress(Math.min(1, (at - logStart) / (replica.highWatermark - logStart)));
    await new Promise<void>((resolve) => to.clock.soon(resolve));
  }
  if (replica.log.logStart < logStart) throw new Error("earlier records were restored during the load");
  return to.isWanted();
}
