import { kafkaErrors } from "#base/error-codes.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";

/** An administrator has seen the restored records, so they may expire. */
export function decideRetentionResumeRequested(
  state: State,
  { request }: Extract<Event, { kind: "retentionResumeRequested" }>,
): Decision {
  const respond = (errorCode: number, errorMessage: string | null, topics: string[], changes: Change[] = []) =>
    decided(changes, { kind: "admin", response: { kind: "resumeRetention", errorCode, errorMessage, topics } });
  if (request.topic !== null && !state.topicIds.has(request.topic)) {
    return respond(kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, `The topic '${request.topic}' does not exist.`, []);
  }
  const paused = [...state.topics.values()].filter(
    ({ name, isRetentionPaused }) => isRetentionPaused === true && (request.topic ?? name) === name,
  );
  const changes = paused.map(({ isRetentionPaused: _, ...row }): Change => ({ kind: "topic", row }));
  return respond(kafkaErrors.NONE, null, paused.map(({ name }) => name).sort(), changes);
}
