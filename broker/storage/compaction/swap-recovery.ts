import { NO_EPOCH, type Offset, plusRecords } from "#base/ids.ts";
import { lastOffsetOf } from "#protocol/records/record-batch.ts";
import { surveySegment } from "../damage/segment-survey.ts";
import { CLEANED_SUFFIX, indexNames, logName, offsetOfName, SWAP_SUFFIX, segmentNames } from "../files/file-names.ts";
import type { LogFolder } from "../log-folder.ts";
import { keepAside } from "../repair/quarantine.ts";

/**
 * Finishes what compaction had begun when its process died: a `.swap` file takes the place of every segment that begins
 * within it, a `.cleaned` file goes. Resolves to the files' names afterwards. May die at any step and be run again.
 */
export async function finishSwaps(folder: LogFolder, names: readonly string[]): Promise<readonly string[]> {
  const leftOver = names.filter((name) => name.endsWith(CLEANED_SUFFIX));
  const swaps = names.filter((name) => name.endsWith(SWAP_SUFFIX));
  for (const name of leftOver) await folder.remove(name);
  for (const name of swaps) await finishSwap(folder, name, names);
  return leftOver.length + swaps.length === 0 ? names : await folder.list();
}

async function finishSwap(folder: LogFolder, swap: string, names: readonly string[]): Promise<void> {
  const base = offsetOfName(swap.slice(0, -SWAP_SUFFIX.length), ".log");
  if (base === null) return;
  const { end, isIntact } = await surveySwap(folder, swap, base);
  const bases = names.map((name) => offsetOfName(name, ".log")).filter((at) => at !== null);
  const isComplete = isIntact && (bases.includes(end) || bases.every((at) => at < end));
  // The segments are removed from the first on, so all of them are still there.
  if (!isComplete && bases.includes(base)) {
    await keepAside(folder, { name: swap });
    await folder.remove(swap);
    return await folder.shared.disk.syncFolder(folder.path);
  }
  for (const at of bases.filter((one) => one >= base && one < end)) {
    for (const doomed of segmentNames(at)) await folder.remove(doomed);
  }
  // Those of a segment whose records are gone already.
  for (const doomed of indexNames(base)) await folder.remove(doomed);
  // Or a power cut could bring the old indexes back beside the new records.
  await folder.shared.disk.syncFolder(folder.path);
  await folder.renameDurably(swap, logName(base));
}

/** `end`: the offset after the last intact batch. The file was synced before it got its name. */
async function surveySwap(folder: LogFolder, name: string, base: Offset): Promise<{ end: Offset; isIntact: boolean }> {
  const { files } = folder.shared;
  const path = `${folder.path}/${name}`;
  let end = base;
  const onBatch = (bytes: Uint8Array, at: number): void => {
    end = plusRecords(lastOffsetOf(bytes, at), 1);
  };
  const gaps = await files.useExisting(path, (file) => {
    const expected = { sizeBytes: file.sizeBytes, endOffset: null, epochAt: () => NO_EPOCH };
    return surveySegment(file, { start: { position: 0, offset: base }, expected }, { onBatch });
  });
  await files.forget(path);
  return { end, isIntact: gaps.length === 0 && end > base };
}
