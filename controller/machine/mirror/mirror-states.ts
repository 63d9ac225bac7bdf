import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import {
  MIRROR_STATES,
  type MirrorOutcome,
  type MirrorRequest,
  type PromotionRow,
  type TopicMirror,
} from "#contract/mirror.ts";
import type { TopicRow } from "#contract/rows.ts";
import { applyAll, draftOf } from "../apply.ts";
import type { Change } from "../changes.ts";
import type { Decision } from "../decision.ts";
import type { State } from "../state.ts";
import { accepted, rejected, responded } from "./outcomes.ts";

/* The steps from `copying` to the promotion. A repeated step changes nothing, and no step leads back. */

type Request<Kind> = Extract<MirrorRequest, { kind: Kind }>;

/** A topic's row stays small, whatever a client sends. */
const FAILURE_LENGTH_MAX = 1000;

export const withoutMirror = ({ mirror: _, ...topic }: TopicRow): TopicRow => topic;

export function advanceMirrors(state: State, { topicIds, state: next }: Request<"advanceMirrors">): Decision {
  const asked = topicIds.map((topicId) => ({ topicId }));
  const { changes, results } = changeEach(state, asked, (topic, mirror) => {
    if (MIRROR_STATES.indexOf(mirror.state) >= MIRROR_STATES.indexOf(next)) return topic;
    if (next === "closing" || mirror.failure === undefined) return { ...topic, mirror: { ...mirror, state: next } };
    return `Mirroring of topic ${topic.name} has failed (${mirror.failure.reason}); promote it with --force.`;
  });
  return responded(changes, results);
}

export function failMirrors(state: State, { topics }: Request<"failMirrors">): Decision {
  const { changes, results } = changeEach(state, topics, (topic, mirror, { reason, message }) => {
    if (mirror.failure !== undefined || mirror.state === "closing") return topic;
    const failure = { reason: reason.slice(0, FAILURE_LENGTH_MAX), message: message.slice(0, FAILURE_LENGTH_MAX) };
    return { ...topic, mirror: { ...mirror, failure } };
  });
  return responded(changes, results);
}

export function promoteMirrors(state: State, { topics, isForced, timeMs }: Request<"promoteMirrors">): Decision {
  const rows: PromotionRow[] = [];
  const { changes, results } = changeEach(state, topics, (topic, mirror, { closedLogs }) => {
    const { name, topicId, partitionCount } = topic;
    if (mirror.state !== "closing" || closedLogs.length !== partitionCount) {
      return `Not every log of topic ${name} is closed; repeat the promotion.`;
    }
    const { sourceClusterId, sourceTopicId } = mirror;
    rows.push({ sourceClusterId, sourceTopicId, name, topicId, timeMs, isForced });
    return { ...withoutMirror(topic), closedLogs };
  });
  return responded(rows.length === 0 ? [] : [{ kind: "promotions", rows }, ...changes], results);
}

/** `change` returns the topic's next row, or why the request is invalid. A promoted topic is past every step. */
function changeEach<Asked extends { readonly topicId: TopicId }>(
  state: State,
  asked: readonly Asked[],
  change: (topic: TopicRow, mirror: TopicMirror, asked: Asked) => TopicRow | string,
): { changes: Change[]; results: MirrorOutcome[] } {
  const draft = draftOf(state);
  const changes: Change[] = [];
  const results = asked.map((one): MirrorOutcome => {
    const { topicId } = one;
    const topic = draft.topics.get(topicId);
    if (topic === undefined) return rejected(kafkaErrors.UNKNOWN_TOPIC_ID, "The topic does not exist.", topicId);
    if (topic.closedLogs !== undefined) return accepted(topicId);
    const { mirror } = topic;
    const isMirrored = mirror !== undefined && mirror.state !== "checking";
    const row = isMirrored ? change(topic, mirror, one) : `Topic ${topic.name} is not mirrored.`;
    if (typeof row === "string") return rejected(kafkaErrors.INVALID_REQUEST, row, topicId);
    if (row !== topic) {
      changes.push({ kind: "topic", row });
      applyAll(draft, changes.slice(-1));
    }
    return accepted(topicId);
  });
  return { changes, results };
}
