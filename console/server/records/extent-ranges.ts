import { EARLIEST, LATEST } from "../../../client/topic-metadata.ts";
import { ProblemError } from "../../api/problem.ts";
import { boundaryMsOf, type Extent, type OffsetRange } from "../../api/records.ts";
import { failureTexts, type TopicSource } from "./topic-source.ts";

export const offsetsText = ({ partition, from, to }: OffsetRange): string =>
  `${to - from === 1 ? `offset ${from}` : `offsets ${from} to ${to - 1}`} of partition ${partition}`;

/** The offsets that an extent covers at this moment. @throws ProblemError if no partition can be read. */
export async function rangesOf(
  source: TopicSource,
  { extent, partitions }: { extent: Extent; partitions: readonly number[] | null },
): Promise<{ ranges: OffsetRange[]; notes: string[] }> {
  if (extent.kind === "ranges") {
    const byPartition = new Map(extent.ranges.map((range) => [range.partition, range]));
    const ranges = source.partitions([...byPartition.keys()]).map((partition) => byPartition.get(partition)!);
    return { ranges, notes: [] };
  }
  const times = "timestampMs" in extent ? [BigInt(boundaryMsOf(extent))] : [];
  const offsets = await source.offsets(source.partitions(partitions), [EARLIEST, LATEST, ...times]);
  const ranges: OffsetRange[] = [];
  const failures: [number, string][] = [];
  const notes: string[] = [];
  for (const [partition, found] of offsets) {
    if (typeof found === "string") {
      failures.push([partition, found]);
      continue;
    }
    const [start = 0, end = 0, atTime = -1] = found;
    const within = (offset: number): number => Math.min(end, Math.max(start, offset));
    const split = within(extent.kind === "offset" ? extent.offset : atTime < 0 ? end : atTime);
    const from = extent.kind === "since" || extent.kind === "offset" ? split : within(start);
    ranges.push({ partition, from, to: extent.kind === "until" ? split : end });
    if (extent.kind === "offset" && extent.offset < start) {
      notes.push(`partition ${partition} starts at offset ${start}; earlier records have been deleted`);
    }
  }
  if (ranges.length > 0 || failures.length === 0) return { ranges, notes: [...failureTexts(failures), ...notes] };
  throw new ProblemError({ kind: "unavailable", message: failureTexts(failures).join("; ") });
}
