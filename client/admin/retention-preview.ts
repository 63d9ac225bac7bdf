import { isTidemarkError } from "#base/errors.ts";
import { isInternalTopic } from "#contract/internal-topics.ts";
import { EARLIEST, LATEST } from "../topic-metadata.ts";
import type { AdminClient } from "./admin-client.ts";
import { configsOf } from "./config-requests.ts";

/** What a topic's retention would delete if it applied now. */
export interface RetentionPreview {
  readonly topic: string;
  /** −1: no limit, or the topic's cleanup policy deletes nothing. */
  readonly retentionMs: number;
  readonly retentionBytes: number;
  /** Counted in offsets. Retention deletes whole segments, so some expired records stay for a while. */
  readonly records: number;
  readonly expiredRecords: number;
}

export interface UnknownRetention {
  readonly topic: string;
  readonly error: string;
}

/** Internal topics are omitted. A topic that is offline, or that the client may not describe, has an error. */
export async function previewRetention(
  client: AdminClient,
  { topics, nowMs }: { topics: readonly string[]; nowMs: number },
): Promise<(RetentionPreview | UnknownRetention)[]> {
  const previews: (RetentionPreview | UnknownRetention)[] = [];
  for (const topic of topics.filter((name) => !isInternalTopic(name))) {
    try {
      previews.push(await previewOf(client, topic, nowMs));
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      previews.push({ topic, error: error.message });
    }
  }
  return previews;
}

async function previewOf(
  client: AdminClient,
  topic: string,
  nowMs: number,
): Promise<RetentionPreview | UnknownRetention> {
  const partitions = (await client.cluster([topic])).topics.get(topic) ?? [];
  if (partitions.some(({ leader }) => leader < 0)) return { topic, error: "a partition has no leader" };
  const config = new Map((await configsOf(client, { kind: "topic", name: topic })).map((one) => [one.name, one.value]));
  const limit = (key: string): number =>
    config.get("cleanup.policy")?.includes("delete") ? Number(config.get(key)) : -1;
  const [retentionMs, retentionBytes] = [limit("retention.ms"), limit("retention.bytes")];
  const places = partitions.map((_, partition) => ({ topic, partition }));
  const [starts, ends] = await Promise.all([client.offsetsAt(places, EARLIEST), client.offsetsAt(places, LATEST)]);
  const canExpire = retentionMs >= 0 && retentionMs < nowMs;
  const kept = canExpire ? await client.offsetsAt(places, BigInt(nowMs - retentionMs)) : starts;
  let [records, expiredRecords] = [0, 0];
  for (const [key, start] of starts) {
    const [end, firstKept] = [ends.get(key)!, kept.get(key)!];
    records += Number(end - start);
    expiredRecords += Number((firstKept < 0n ? end : firstKept) - start);
  }
  return { topic, retentionMs, retentionBytes, records, expiredRecords };
}
