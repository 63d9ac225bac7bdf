import { type BrokerId, type TopicId, topicId } from "#base/ids.ts";
import { below, type Random } from "#base/random.ts";
import type { LogEnds, PartitionName } from "#contract/control.ts";
import type { MirrorRequest } from "#contract/mirror.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { EventResult } from "./machine/decision.ts";
import type { Event, LogCheck } from "./machine/events.ts";
import { hasLeader, type State, topicByName } from "./machine/state.ts";

export interface MirrorLinks {
  readonly random: Random;
  state(): State;
  submit(event: Event, done: (answer: EventResult | null) => void): void;
  askEnds(broker: BrokerId, partitions: readonly PartitionName[]): Promise<LogEnds["ends"] | null>;
}

/**
 * Decides a request of AlterMirror. An existing topic is checked twice: first while it is writable, so that a topic in
 * use is never blocked, and then in the state `checking`.
 */
export async function alterMirror(change: MirrorRequest, links: MirrorLinks): Promise<EventResult | null> {
  const { random } = links;
  const sources = change.kind === "mirrorTopics" ? change.topics : [];
  const existing = (): TopicRow[] => sources.flatMap(({ name }) => topicByName(links.state(), name) ?? []);
  const isChecking = ({ mirror }: TopicRow): boolean => mirror?.state === "checking";
  const decide = async (unchecked: readonly TopicRow[]): Promise<EventResult | null> => {
    const checks = await checkLogs(unchecked, links);
    const topicIds = sources.map((): TopicId => topicId(random.id()));
    const chance = { topicIds, start: below(random, 1 << 20), decoyKey: random.id() };
    const event: Event = { kind: "mirrorAlterRequested", change, checks, ...chance };
    return await new Promise((done) => links.submit(event, done));
  };
  const unmarked = (): TopicRow[] => existing().filter((topic) => topic.mirror === undefined || isChecking(topic));
  const answer = await decide(unmarked());
  return existing().some(isChecking) ? await decide(unmarked()) : answer;
}

/** A query follows the committed rows on the control stream, so a leader that responds has the topic's row. */
async function checkLogs(topics: readonly TopicRow[], links: MirrorLinks): Promise<Map<TopicId, LogCheck>> {
  const { partitions } = links.state();
  const serving = topics
    .flatMap((topic) => partitions.get(topic.topicId) ?? [])
    .filter((row) => hasLeader(row) && row.awaitsStore !== true && row.awaitsRestore !== true);
  const queries = [...Map.groupBy(serving, ({ leader }) => leader)].map(([leader, rows]) =>
    links.askEnds(
      leader,
      rows.map((row) => ({ topicId: row.topicId, partition: row.partition })),
    ),
  );
  const ends = (await Promise.all(queries)).flatMap((ofLeader) => ofLeader ?? []);
  const endsByTopic = Map.groupBy(
    ends.filter(({ isUnreadable }) => isUnreadable !== true),
    (end) => end.topicId,
  );
  return new Map(
    topics.map((topic): [TopicId, LogCheck] => {
      const own = endsByTopic.get(topic.topicId) ?? [];
      if (own.some(({ logEnd }) => logEnd > 0)) return [topic.topicId, { topic, logs: "written" }];
      return [topic.topicId, { topic, logs: own.length === topic.partitionCount ? "empty" : "unknown" }];
    }),
  );
}
