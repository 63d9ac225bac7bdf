import type { TopicId } from "#base/ids.ts";
import type { ClusterEvent, EventEffect, EventPosition, TopicChange } from "#contract/cluster-events.ts";
import { changeBytes, EVENT_BYTES_MAX } from "#contract/event-history.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { shownFailure } from "#contract/mirror.ts";
import type { TopicRow } from "#contract/rows.ts";
import { applyAll, draftOf } from "../machine/apply.ts";
import type { Step } from "../machine/step.ts";
import { partitionOf, type State } from "../machine/state.ts";
import { isTiered } from "../machine/tiering/store-location.ts";
import { type Cause, commonCause, revisionCause } from "./causes.ts";
import { effectsOf } from "./partition-effects.ts";

export type UntimedEvent = Omit<ClusterEvent, keyof EventPosition>;

/** Collects the changes that have one cause. */
class EventDraft {
  isClusterWide = false;
  readonly #cause: Cause;
  /** Partitions by effect and topic. */
  readonly #effects = new Map<EventEffect, Map<string, number[]>>();

  constructor(cause: Cause) {
    this.#cause = cause;
  }

  /** The list to which the caller appends the affected partitions. */
  partitions(effect: EventEffect, topic: string): number[] {
    const topics = this.#effects.getOrInsertComputed(effect, () => new Map());
    return topics.getOrInsertComputed(topic, () => []);
  }

  finish(): UntimedEvent {
    const changes: TopicChange[] = [];
    let leftBytes = EVENT_BYTES_MAX;
    let isPartial = false;
    for (const [effect, topics] of this.#effects) {
      for (const [topic, partitions] of topics) {
        const change = { topic, effect, partitions };
        const sizeBytes = changeBytes(change);
        if (sizeBytes > leftBytes) isPartial = true;
        else {
          changes.push(change);
          leftBytes -= sizeBytes;
        }
      }
    }
    return { ...this.#cause, isClusterWide: this.isClusterWide, isPartial, changes };
  }
}

type DraftOf = (cause: Cause) => EventDraft;

/**
 * Describes one commit with one event for each cause. Changes of users, ACLs, quotas and groups are not described.
 * @param before  the state before the commit.
 */
export function eventsOf(before: State, steps: readonly Step[]): UntimedEvent[] {
  const drafts = new Map<string, EventDraft>();
  const draftFor: DraftOf = (cause) => {
    const key = `${cause.cause} ${cause.brokers.join()}`;
    if (!drafts.has(key)) drafts.set(key, new EventDraft(cause));
    return drafts.get(key)!;
  };
  // Each step was decided on the result of the steps before it.
  const state = draftOf(before);
  for (const step of steps) {
    describeStep(state, step, draftFor);
    if (step !== steps.at(-1)) applyAll(state, step.changes);
  }
  return [...drafts.values()].map((draft) => draft.finish());
}

function describeStep(state: State, { event, changes }: Step, draftFor: DraftOf): void {
  const cause = commonCause(state, event);
  let draft: EventDraft | undefined;
  const common = (): EventDraft | undefined => (draft ??= cause === null ? undefined : draftFor(cause));
  const newNames = new Map<TopicId, string>();
  for (const change of changes) if (change.kind === "topic") newNames.set(change.row.topicId, change.row.name);
  for (const change of changes) {
    if (change.kind === "partition") {
      const { row: after } = change;
      const topic = state.topics.get(after.topicId)?.name ?? newNames.get(after.topicId);
      if (topic === undefined) continue;
      const before = partitionOf(state, after);
      if (before === null) common()?.partitions("created", topic).push(after.partition);
      else {
        for (const effect of effectsOf({ before, after })) {
          const target = common() ?? draftFor(revisionCause(state, event, { before, after }));
          target.partitions(effect, topic).push(after.partition);
        }
      }
    } else if (change.kind === "topicDeleted") {
      const partitions = common()?.partitions("deleted", change.row.name);
      for (const index of state.partitions.get(change.row.topicId)?.keys() ?? []) partitions?.push(index);
    } else if (change.kind === "topic") {
      const known = state.topics.get(change.row.topicId);
      if (known && !isSameConfig(known.config, change.row.config)) common()?.partitions("configured", known.name);
      const effect = known === undefined ? null : topicEffect(known, change.row);
      if (effect !== null) common()?.partitions(effect, change.row.name);
    } else if (cause !== null && (change.kind === "broker" || change.kind === "brokerRemoved")) {
      draftFor(cause).isClusterWide = true;
    } else if (cause?.cause === "backup-conflict") draftFor(cause).isClusterWide = true;
  }
}

function topicEffect(before: TopicRow, after: TopicRow): EventEffect | null {
  if (before.closedLogs === undefined && after.closedLogs !== undefined) return "promoted";
  if (before.mirror?.state === "checking" && after.mirror?.state === "copying") return "mirrored";
  if (shownFailure(before.mirror) === undefined && shownFailure(after.mirror) !== undefined) return "mirror-failed";
  if (before.restore !== undefined && after.restore === undefined) return "restored";
  if (before.isRetentionPaused !== after.isRetentionPaused) return "retention-resumed";
  if (isTiered(before) !== isTiered(after)) return isTiered(after) ? "tiering-enabled" : "tiering-disabled";
  return before.tiering?.generation === after.tiering?.generation ? null : "new-generation";
}

const isSameConfig = (a: ConfigMap, b: ConfigMap): boolean =>
  Object.keys({ ...a, ...b }).every((key) => a[key] === b[key]);
