import { kafkaErrors } from "#base/error-codes.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { hasLeader, type State, topicByName } from "../state.ts";
import { withoutStoreCheck } from "../tiering/store-check.ts";

/** An administrator lets a leader serve that has not compared its log with the object store. */
export function decideStoreCheckSkipRequested(
  state: State,
  { request }: Extract<Event, { kind: "storeCheckSkipRequested" }>,
): Decision {
  const respond = (errorCode: number, errorMessage: string | null, partitions: number[], changes: Change[] = []) =>
    decided(changes, { kind: "admin", response: { kind: "skipStoreCheck", errorCode, errorMessage, partitions } });
  const topic = topicByName(state, request.topic);
  const all = topic === null ? [] : (state.partitions.get(topic.topicId) ?? []);
  const asked = all.filter(({ partition }) => request.partition === null || partition === request.partition);
  if (asked.length === 0) {
    const what = topic === null ? "topic" : "partition";
    return respond(kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, `The ${what} does not exist.`, []);
  }
  // An offline partition keeps its mark: the administrator cannot know yet which log will lead.
  const rows = asked.filter((row) => row.awaitsStore === true && hasLeader(row));
  if (rows.length === 0) return respond(kafkaErrors.INVALID_REQUEST, "No leader waits for the object store.", []);
  const partitions = rows.map(({ partition }) => partition);
  const changes = request.validateOnly ? [] : rows.flatMap((row) => withoutStoreCheck(state, row));
  return respond(kafkaErrors.NONE, null, partitions, changes);
}
