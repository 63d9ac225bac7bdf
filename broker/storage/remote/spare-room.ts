import { isTidemarkError } from "#base/errors.ts";
import { TEMPORARY_SUFFIX } from "../files/file-names.ts";
import type { LogFolder } from "../log-folder.ts";
import type { LogTurns } from "../log-turns.ts";
import { encodeSnapshot } from "../producers/producer-snapshot.ts";
import type { ProducerStates } from "../producers/producer-state.ts";
import type { Segment } from "../segment.ts";

/** What a roll without an append needs of its log. */
export interface RollingLog {
  readonly folder: LogFolder;
  readonly turns: LogTurns;
  readonly producers: ProducerStates;
  readonly active: Segment;
  readonly isClosed: boolean;
  readonly failure: unknown;
  roll(): void;
}

const PROBE_NAME = `probe${TEMPORARY_SUFFIX}`;
/** For index entries and leader epochs. */
const SPARE_BYTES = 4096;

/** Whether the disk takes about as many bytes as a flush writes. A flush that finds the disk full fails the log. */
export async function hasRoomToFlush(log: RollingLog): Promise<boolean> {
  const { folder } = log;
  const probe = async (): Promise<boolean> => {
    const file = log.isClosed ? null : await folder.shared.disk.open(`${folder.path}/${PROBE_NAME}`, { create: true });
    if (file === null) return false;
    try {
      await file.write([new Uint8Array(encodeSnapshot(log.producers).length + SPARE_BYTES)], 0);
      return true;
    } finally {
      await file.close();
      await folder.remove(PROBE_NAME);
    }
  };
  try {
    return await log.turns.run(probe);
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    return false;
  }
}

/** Rolls the active segment if it has records, the disk has room for its flush, and `isWanted` still holds. */
export async function rollIfRoom(log: RollingLog, isWanted: () => boolean): Promise<void> {
  const canRoll = (): boolean =>
    !log.isClosed && log.failure === null && !log.turns.isCutting && log.active.endOffset > log.active.baseOffset;
  if (canRoll() && (await hasRoomToFlush(log)) && canRoll() && isWanted()) log.roll();
}
