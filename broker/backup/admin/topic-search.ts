import type { TopicId } from "#base/ids.ts";
import { instantText } from "#base/instant.ts";
import type { RestoreTarget } from "#contract/backup.ts";
import type { BackedUpTopic, BackupMetadata } from "#contract/backup-metadata.ts";
import type { TopicRow } from "#contract/rows.ts";
import { unlessBad } from "../../remote/format/bad-object.ts";
import { listed } from "../../remote/store/list-all.ts";
import { openPoint, type ResolvedPoint } from "../catalog/resolve.ts";
import { parsePointId } from "../format/backup-keys.ts";
import { notFound } from "./rejection.ts";

/** Versions of the metadata that one search reads. Each takes one request. */
const READS_MAX = 64;
/** Earlier topics of the name whose last restore point is read. */
const TOPICS_MAX = 5;

interface Wanted {
  readonly topic: string;
  readonly target: RestoreTarget;
}

/** One of the topics that have had the name, in its last restore point. */
interface Candidate {
  readonly resolved: ResolvedPoint;
  readonly isDeleted: boolean;
  readonly offsetCount: number;
}

export const topicIn = ({ topics }: BackupMetadata, name: string): BackedUpTopic | undefined =>
  topics.find((one) => one.name === name);

/**
 * The restore point to restore a topic from. Without a time or a name, that is the last one of the most recently
 * deleted topic that had records, because a running producer creates a deleted topic again.
 */
export async function pointWith(
  selected: ResolvedPoint,
  wanted: Wanted,
  liveTopics: readonly TopicRow[],
): Promise<ResolvedPoint> {
  const { topic, target } = wanted;
  const isLatest = target.timeMs === undefined && target.name === undefined;
  const search = isLatest ? new TopicSearch(selected, wanted) : null;
  const candidates = [selected, ...((await search?.earlierPoints()) ?? [])].flatMap((resolved): Candidate[] => {
    const id = topicIn(resolved.metadata, topic)?.topicId;
    const entries = resolved.point.partitions.filter(({ topicId }) => topicId === id);
    const offsetCount = entries.reduce((sum, { logStart, endOffset }) => sum + endOffset - logStart, 0);
    return id === undefined
      ? []
      : [{ resolved, offsetCount, isDeleted: !liveTopics.some((one) => one.topicId === id) }];
  });
  const chosen = candidates.find(({ isDeleted, offsetCount }) => isDeleted && offsetCount > 0) ?? candidates[0];
  const omissions = [...(search?.omissions ?? [])];
  if (chosen === undefined) {
    const lacks = `restore point ${selected.point.id} has no topic ${topic}`;
    const searched = isLatest ? ", and no earlier one with it was found" : "";
    throw notFound([lacks + searched, ...omissions, "choose a time or a pin that has it"].join("; "));
  }
  const others = candidates
    .filter((other) => other !== chosen)
    .map((other) => `for ${describe(other)}, use --point ${other.resolved.point.id}`);
  const choice = [`several topics have had the name ${topic}, and this is ${describe(chosen)}`, ...others].join("; ");
  const warnings = [...chosen.resolved.warnings, ...(others.length === 0 ? [] : [choice]), ...omissions];
  return { ...chosen.resolved, warnings };
}

const describe = ({ resolved, isDeleted, offsetCount }: Candidate): string =>
  isDeleted
    ? `the one deleted after ${instantText(resolved.point.timeMs)} (${offsetCount} offsets)`
    : `the current one (${offsetCount} offsets)`;

/** Finds the topics that had a name before a restore point. */
class TopicSearch {
  /** What the search may have missed, one line each. */
  readonly omissions = new Set<string>();
  readonly #selected: ResolvedPoint;
  readonly #wanted: Wanted;

  constructor(selected: ResolvedPoint, wanted: Wanted) {
    this.#selected = selected;
    this.#wanted = wanted;
  }

  /** The last restore point of each earlier topic, newest first. */
  async earlierPoints(): Promise<ResolvedPoint[]> {
    const points: ResolvedPoint[] = [];
    for await (const { topicId, goneMs } of this.#deletions(await this.#versions())) {
      if (points.length === TOPICS_MAX) {
        this.#onLimit();
        break;
      }
      const point = await this.#intact(this.#lastPoint(topicId, goneMs));
      if (point !== null) points.push(point);
    }
    return points.sort((one, other) => other.point.timeMs - one.point.timeMs);
  }

  /** A metadata object has the id of the first restore point that uses it, so the names ascend with time. */
  async #versions(): Promise<string[]> {
    const { backup, point } = this.#selected;
    const names: string[] = [];
    for await (const { key } of listed(backup.store, backup.keys.metadataPrefix)) {
      const name = key.slice(backup.keys.metadataPrefix.length);
      if (parsePointId(name) !== null && name < point.metadata) names.push(name);
    }
    return [...names, point.metadata];
  }

  /** A topic id is in consecutive versions, so bisection finds its deletion also among thousands of other changes. */
  async *#deletions(versions: readonly string[]): AsyncGenerator<{ topicId: TopicId; goneMs: number }> {
    const { backup, metadata } = this.#selected;
    const idIn = (version: BackupMetadata | null) => (version && topicIn(version, this.#wanted.topic))?.topicId;
    const ids = new Map([[versions.length - 1, idIn(metadata)]]);
    const seen = new Set(ids.values());
    const idAt = async (index: number): Promise<TopicId | undefined> => {
      if (!ids.has(index))
        ids.set(index, idIn(await this.#intact(backup.readMetadata({ metadata: versions[index]! }))));
      return ids.get(index);
    };
    const spans: [number, number][] = [[0, versions.length - 1]];
    for (let span = spans.shift(); span !== undefined; span = spans.shift()) {
      const [from, to] = span;
      if (ids.size >= READS_MAX && !(ids.has(from) && ids.has(to))) return this.#onLimit();
      const [first, last] = [await idAt(from), await idAt(to)];
      const middle = Math.floor((from + to) / 2);
      if (middle === from) {
        if (first === undefined || first === last || seen.has(first)) continue;
        seen.add(first);
        yield { topicId: first, goneMs: parsePointId(versions[to]!)!.timeMs };
      } else if (first !== last || (first === undefined && to === versions.length - 1)) {
        spans.unshift([middle, to], [from, middle]);
      } else if (first === undefined) {
        // Only a short-lived topic can be in between, so this is searched last.
        spans.push([middle, to], [from, middle]);
      }
    }
  }

  async #lastPoint(topicId: TopicId, goneMs: number): Promise<ResolvedPoint | null> {
    const { backup } = this.#selected;
    const { topic, target } = this.#wanted;
    let last = await backup.newestPoint({ timeMs: goneMs - 1, allowPartial: true });
    if (last?.isPartial === true && target.allowPartial !== true) {
      this.omissions.add(`the last restore point before a deletion of ${topic}, ${last.id}, needs --allow-partial`);
      last = await backup.newestPoint({ timeMs: goneMs - 1, allowPartial: false });
    }
    const resolved = last && (await openPoint(backup, last.id));
    if (resolved !== null && topicIn(resolved.metadata, topic)?.topicId === topicId) return resolved;
    this.omissions.add(
      `an earlier topic ${topic} is in no complete restore point of the window, but a pin may have it`,
    );
    return null;
  }

  #onLimit(): void {
    this.omissions.add(`not every restore point was searched for earlier topics named ${this.#wanted.topic}`);
  }

  /** Damage in an earlier restore point must not prevent the restore of an intact one. */
  #intact<Value>(read: Promise<Value>): Promise<Value | null> {
    return unlessBad(read, ({ message }) =>
      this.omissions.add(`the search for deleted topics has skipped a restore point: ${message}`),
    );
  }
}
