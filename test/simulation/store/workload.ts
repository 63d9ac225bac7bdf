import { brokerId, partitionEpoch } from "#base/ids.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import type { State } from "../../../controller/machine/state.ts";
import { brokerLost, topicDeleted, topicCreated } from "../../../operator/adapters/kubernetes/testing/commits.ts";
import type { SeededRandom } from "../../harness/random.ts";

const TOPICS_MAX = 5;

/** The changes of one commit: rows come, grow, shrink and go, one at a time and all at once. */
export function anyChanges(random: SeededRandom, state: State): Change[] {
  const topics = [...state.topics.values()];
  if (topics.length === 0 || (topics.length < TOPICS_MAX && random.chance(0.2))) {
    return topicCreated(random.bits(), random.between(1, 8));
  }
  const topic = random.pick(topics);
  const name = random.pick(["alice", "bob", "\u6f22"]);
  const kinds: (() => Change[])[] = [
    () => [topicDeleted(Number.parseInt(topic.topicId, 16))],
    () => [...state.deletions.values()].map((row) => ({ kind: "deletion", row: { ...row, waitingFor: [] } })),
    () => brokerLost(state),
    () => [{ kind: "nextProducerId", value: state.nextProducerId + random.between(1, 1000) }],
    () => [{ kind: "topic", row: { ...topic, config: { long: '"'.repeat(random.below(200)) } } }],
    () => [{ kind: "security", rows: { decoyKey: "d", users: [{ name, verifiers: {} }], acls: [] } }],
    () => [{ kind: "security", rows: { decoyKey: "d", users: [], removedUsers: [name], acls: [] } }],
    () => [{ kind: "groupConfigs", rows: [{ group: name, config: random.chance(0.5) ? {} : { a: random.id() } }] }],
  ];
  if (random.chance(0.6)) return random.pick(kinds)();
  const row = random.pick(state.partitions.get(topic.topicId) ?? []);
  const isr = row.replicas.filter(() => random.chance(0.7));
  const next = { ...row, isr, leader: isr[0] ?? brokerId(-1), partitionEpoch: partitionEpoch(row.partitionEpoch + 1) };
  return [{ kind: "partition", row: next }];
}
