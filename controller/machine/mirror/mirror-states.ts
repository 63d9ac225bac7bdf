import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import { withListedSync } from "#contract/kept-config.ts";
import { missedOffsetsOf, withGap } from "#contract/mirror-gaps.ts";
import {
  isRecoverable,
  MIRROR_STATES,
  type MirrorFailure,
  type MirrorOutcome,
  type MirrorRequest,
  type PromotionRow,
  shownFailure,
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

const truncated = ({ reason, message }: MirrorFailure): MirrorFailure => ({
  reason: reason.slice(0, FAILURE_LENGTH_MAX),
  message: message.slice(0, FAILURE_LENGTH_MAX),
});

export const withoutMirror = ({ mirror: _, ...topic }: TopicRow): TopicRow => topic;

export function advanceMirrors(state: State, { topicIds, state: next }: Request<"advanceMirrors">): Decision {
  const asked = topicIds.map((topicId) => ({ topicId }));
  const { changes, results } = changeEach(state, asked, (topic, mirror) => {
    if (MIRROR_STATES.indexOf(mirror.state) >= MIRROR_STATES.indexOf(next)) return topic;
    const failure = shownFailure(mirror);
    if (next === "closing" || failure === undefined) return { ...topic, mirror: { ...mirror, state: next } };
    return `Mirroring of topic ${topic.name} has failed (${failure.reason}); promote it with --force.`;
  });
  return responded(changes, results);
}

export function failMirrors(state: State, { topics }: Request<"failMirrors">): Decision {
  const { changes, results } = changeEach(state, topics, (topic, mirror, failure) => {
    const isReplaced = isRecoverable(mirror) && !isRecoverable({ ...mirror, failure });
    if ((mirror.failure !== undefined && !isReplaced) || mirror.state === "closing") return topic;
    return { ...topic, mirror: { ...mirror, failure: truncated(failure) } };
  });
  return responded(changes, results);
}

export function annotateMirrors(state: State, { topics }: Request<"annotateMirrors">): Decision {
  const { changes, results } = changeEach(state, topics, (topic, mirror, { stall, gap, accepted: ids }) => {
    const { stall: _, ...resumed } = mirror;
    const next: TopicMirror = {
      ...(stall === null ? resumed : mirror),
      ...(stall && { stall: truncated(stall) }),
      ...(gap && { gaps: withGap(mirror.gaps ?? [], gap) }),
      ...(ids && { accepted: ids }),
    };
    return JSON.stringify(next) === JSON.stringify(mirror) ? topic : { ...topic, mirror: next };
  });
  // A request can have a gap for each partition. Only the last row of a topic is stored.
  const latest = new Map(changes.map((change) => [change.kind === "topic" ? change.row.topicId : change, change]));
  return responded([...latest.values()], results);
}

export function promoteMirrors(state: State, { topics, isForced, timeMs }: Request<"promoteMirrors">): Decision {
  const rows: PromotionRow[] = [];
  const { changes, results } = changeEach(state, topics, (topic, mirror, { closedLogs }) => {
    const { name, topicId, partitionCount } = topic;
    if (mirror.state !== "closing" || closedLogs.length !== partitionCount) {
      return `Not every log of topic ${name} is closed; repeat the promotion.`;
    }
    const { sourceClusterId, sourceTopicId, gaps } = mirror;
    const missed = gaps && { missedOffsets: missedOffsetsOf(gaps) };
    rows.push({ sourceClusterId, sourceTopicId, name, topicId, timeMs, isForced, ...missed });
    return { ...withoutMirror(withListedSync(topic)), closedLogs };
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
