import { Semaphore } from "#base/semaphore.ts";
import { type KnownOffsets, knownOffsets } from "../../client/admin/known-offsets.ts";
import { type TopicPartition, topicPartitionKey } from "../../client/topic-partition.ts";
import { BatchReader, CONCURRENT_READS } from "../batch-reader.ts";
import { type Difference, different, orUnverified, pending, REMEDIES, unverified } from "./differences.ts";
import { type Both, Log, type Range, type Side } from "./log.ts";
import { offsetsText, partitionDifferences } from "./partition.ts";
import { readConfigs } from "./settings.ts";
import type { TopicPair } from "./topic-match.ts";
import { settled, type Verification } from "./verification.ts";

/** By `topicPartitionKey`. */
export type Offsets = ReadonlyMap<string, KnownOffsets>;

interface Place extends TopicPartition {
  readonly pair: TopicPair;
}

export const partitionsOf = (topic: string, count: number): TopicPartition[] =>
  Array.from({ length: count }, (_, partition) => ({ topic, partition }));

const subjectOf = ({ topic, partition }: Place) => ({ kind: "records", name: topic, partition }) as const;

function rangeOf(offsets: Offsets, place: Place): Range | null {
  const { beginning = null, end = null } = offsets.get(topicPartitionKey(place)) ?? {};
  return beginning === null || end === null ? null : { from: Number(beginning), to: Number(end) };
}

/** @param offsets  The source's were read after the target's. `initial` has the source's at the start. */
function endDifferences(place: Place, offsets: Both<Offsets> & { readonly initial: Offsets }): Difference[] {
  const subject = subjectOf(place);
  const [source, target] = [rangeOf(offsets.source, place), rangeOf(offsets.target, place)];
  if (source === null || target === null) {
    const side = source === null ? "source" : "target";
    const cause = offsets[side].get(topicPartitionKey(place))?.cause ?? "it does not list the partition";
    return [{ ...unverified(subject, `the ${side}'s offsets are unknown: ${cause}`), isPending: true }];
  }
  const { mirror } = place.pair.target;
  if (mirror === null) return [];
  const isPending = mirror.failure === undefined;
  if (target.to > source.to) {
    const message = `only the target has ${offsetsText({ from: source.to, to: target.to })}`;
    const remedy = `the source has lost records; promote the topic with --force, or ${REMEDIES.copyAgain}`;
    // The high watermark of a new leader may be behind.
    return [{ ...different(subject, "ExtraRecords", { message, remedy }), isPending }];
  }
  const missing = { from: target.to, to: rangeOf(offsets.initial, place)!.to };
  if (missing.from >= missing.to) return [];
  return [{ ...pending(subject, "TargetBehind", `the target lacks ${offsetsText(missing)}`), isPending }];
}

/** Waits until the target has the source's initial end offsets. Returns the ranges to compare. */
async function catchUp(
  verification: Verification,
  places: readonly Place[],
  atStart: Offsets,
): Promise<{ ranges: Map<Place, Both<Range>>; differences: Difference[] }> {
  const initial = new Map(atStart);
  const [ranges, results] = [new Map<Place, Both<Range>>(), new Map<Place, Difference[]>()];
  const differences = await settled(verification, async () => {
    const open = places.filter((place) => results.get(place)?.some(({ isPending }) => isPending) ?? true);
    const target = await knownOffsets(verification.target, open);
    const source = await knownOffsets(verification.source, open);
    for (const place of open) {
      const [key, original, copy] = [topicPartitionKey(place), rangeOf(source, place), rangeOf(target, place)];
      // A topic may have been promoted since the start, with records that the source did not have then.
      const isOutdated = rangeOf(initial, place) === null || place.pair.promotion !== null;
      if (original !== null && isOutdated) initial.set(key, source.get(key)!);
      results.set(place, endDifferences(place, { source, target, initial }));
      if (original === null || copy === null) continue;
      const to = Math.min(original.to, rangeOf(initial, place)!.to);
      ranges.set(place, { source: { from: original.from, to }, target: copy });
    }
    return [...results.values()].flat();
  });
  return { ranges, differences };
}

/** Compares the offsets and batches of every partition that both clusters have. */
export async function recordDifferences(
  verification: Verification,
  pairs: readonly TopicPair[],
  atStart: Offsets,
): Promise<Difference[]> {
  const { clock, counts, isFull } = verification;
  const places = pairs.flatMap((pair) => {
    const count = Math.min(pair.source.partitionCount, pair.target.partitionCount);
    return partitionsOf(pair.source.name, count).map((place) => ({ ...place, pair }));
  });
  const { ranges, differences } = await catchUp(verification, places, atStart);
  const allConfigs = await readConfigs(verification, pairs);
  const readerOf = (side: Side): BatchReader => new BatchReader(verification[side], clock, side);
  const readers = { source: readerOf("source"), target: readerOf("target") };
  const [slots, keyScans] = [new Semaphore(CONCURRENT_READS), new Semaphore(1)];
  const compare = async (place: Place): Promise<Difference[]> => {
    const { topic, partition, pair } = place;
    const [subject, configs] = [subjectOf(place), allConfigs.get(topic)];
    if (configs === undefined) return [unverified(subject, "the topic's cleanup policy cannot be read")];
    const logOf = (side: Side, topicId: string): Log =>
      new Log(side, ranges.get(place)![side], (range) => readers[side].read({ topic, topicId, partition, ...range }));
    const logs = { source: logOf("source", pair.source.sourceTopicId), target: logOf("target", pair.target.topicId) };
    // A partition that was added after the promotion has no copied records.
    const closedEnd = pair.target.closedEnds?.[partition] ?? 0;
    const promotion = pair.promotion && { ...pair.promotion, closedEnd };
    const options = { isFull, nowMs: clock.now(), keyScans, counts };
    const found = await partitionDifferences({ subject, logs, configs, promotion }, options);
    counts.partitions++;
    return found;
  };
  const all = [...ranges.keys()].map((place) => slots.pass(() => orUnverified(subjectOf(place), compare(place))));
  return [...differences, ...(await Promise.all(all)).flat()];
}
