import { FIRST_OFFSET, lowerOffset, type Offset } from "#base/ids.ts";
import { unlessFull } from "../files/unless-full.ts";
import type { LogCore } from "../log-core.ts";
import { replayProducers } from "../producers/producer-replay.ts";
import { encodeSnapshot } from "../producers/producer-snapshot.ts";
import { ProducerStates } from "../producers/producer-state.ts";
import { stateAtOrBelow } from "../producers/state-rebuild.ts";
import type { RestartPoint } from "./remote-state.ts";
import { storeCovers } from "./tiers-state.ts";

/**
 * Makes sure that a producer snapshot exists at the segment boundary `at`, before the records below it are removed:
 * recovery and the scrub remove snapshots. Runs in a turn of the log. Damage or a full disk may prevent it. A replay
 * then starts with no producers. That accepts any sequence number, and takes the first local record of a transaction
 * for its start, which is right for local reads: the store knows how every transaction below `at` ends.
 */
export async function keepSnapshotAt(log: LogCore, at: Offset): Promise<void> {
  const { folder, persistence, epochs, clock } = log;
  const known = await stateAtOrBelow(log, at);
  if (known.upTo === at) return;
  const segments = log.segments.filter(({ baseOffset }) => baseOffset < at);
  await replayProducers(folder.shared, { segments, known, epochs, nowMs: clock.now() });
  if (known.states.gap !== null) return;
  if (!(await unlessFull(persistence.addSnapshot(at, encodeSnapshot(known.states))))) await folder.removeSnapshot(at);
}

/** See PartitionLog.localRestartPoint. */
export async function localRestartPoint(log: LogCore): Promise<RestartPoint | null> {
  return await log.turns.stable(async () => {
    for (const offset of log.copyStart === FIRST_OFFSET ? [FIRST_OFFSET] : log.persistence.snapshots) {
      if (!canRestartAt(log, offset)) continue;
      const states = offset === FIRST_OFFSET ? new ProducerStates() : await readUsable(log, offset);
      if (states === null || log.tiers === null || !canRestartAt(log, offset)) continue;
      const logStart = lowerOffset(log.ends.logStart, offset);
      return { offset, logStart, remote: log.tiers.remote, producerSnapshot: encodeSnapshot(states) };
    }
    return null;
  });
}

function canRestartAt({ tiers, copyStart, ends }: LogCore, offset: Offset): boolean {
  if (tiers === null || offset < copyStart || offset > tiers.remote.endOffset) return false;
  return storeCovers(tiers.remote, { from: ends.logStart, to: offset });
}

async function readUsable({ folder, clock }: LogCore, offset: Offset): Promise<ProducerStates | null> {
  const range = { from: offset, supersededEnd: await folder.readSuperseded(), nowMs: clock.now() };
  return (await folder.newestSnapshot([offset], range))?.states ?? null;
}
