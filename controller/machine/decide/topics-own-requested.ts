import { kafkaErrors } from "#base/error-codes.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import { isSameShares } from "#contract/conditional-acls.ts";
import type { BrokerConfigLayers } from "#contract/config-values.ts";
import { withKeptConfig, withoutKeptKeys } from "#contract/kept-config.ts";
import { isSameOwner, isSameResource } from "#contract/resource-owner.ts";
import type { TopicOwner, TopicRow, TopicShares } from "#contract/rows.ts";
import { countingNamespaceOf } from "#contract/tenancy.ts";
import { applyAll, draftOf } from "../apply.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { type State, topicLayers } from "../state.ts";
import { withTenantBudget } from "../storage-budget.ts";
import { limitProblem } from "../tenant-checks.ts";

type Asked = Extract<AdminRequest, { kind: "ownTopics" }>["topics"][number];
type Answered = Extract<AdminResponse, { kind: "ownTopics" }>["topics"][number];

/**
 * Notes which Topic resource manages a topic, and what happens to the topic when the resource is deleted. Topics are
 * named by id, so that a topic made again under the same name has no owner.
 */
export function decideTopicsOwnRequested(
  state: State,
  event: Extract<Event, { kind: "topicsOwnRequested" }>,
): Decision {
  const draft = draftOf(state);
  const changes: Change[] = [];
  const layers = topicLayers(state);
  const defaults = [layers, ...state.brokerConfigs.values().map((broker) => ({ ...layers, broker }))];
  const topics = event.request.topics.map((asked): Answered => {
    const { topicId } = asked;
    const topic = draft.topics.get(topicId);
    if (topic === undefined) {
      return {
        topicId,
        errorCode: kafkaErrors.UNKNOWN_TOPIC_ID,
        errorMessage: "This server does not host this topic ID.",
      };
    }
    const row = withTenantBudget(draft, withOwnership(topic, asked, defaults));
    const isAdopted = countingNamespaceOf(row) !== countingNamespaceOf(topic);
    const adopted = { ...row, config: topic.config };
    const violation = isAdopted ? limitProblem(draft, { namespace: asked.owner?.namespace, topic: adopted }) : null;
    if (violation !== null) return { topicId, ...violation };
    if (row !== topic) {
      const change: Change = { kind: "topic", row };
      applyAll(draft, [change]);
      changes.push(change);
    }
    return { topicId, errorCode: kafkaErrors.NONE, errorMessage: null };
  });
  return decided(changes, { kind: "admin", response: { kind: "ownTopics", topics } });
}

/**
 * The settings that protect records are kept in the commit that changes the owner. That includes the loss of an owner,
 * because the next one may be stored by a version that keeps nothing itself.
 * @returns the same row if nothing changes.
 */
export function withOwnership(
  topic: TopicRow,
  { owner, managedKeys = [], shares }: Asked,
  defaults: readonly BrokerConfigLayers[],
): TopicRow {
  if (isSameOwner(topic.owner, owner ?? undefined)) return withShares(withoutKeptKeys(topic, managedKeys), shares);
  const kept = isSameResource(topic.owner, owner) && !owner?.pendingDeletion ? topic : withKeptConfig(topic, defaults);
  const inherited = owner?.namespace === topic.owner?.namespace ? topic.shares : undefined;
  return withShares(withOwner(withoutKeptKeys(kept, managedKeys), owner), shares ?? inherited ?? {});
}

function withShares(topic: TopicRow, shares: TopicShares | undefined): TopicRow {
  if (shares === undefined || isSameShares(topic.shares, shares)) return topic;
  const { shares: _, ...unshared } = topic;
  return isSameShares(shares, undefined) ? unshared : { ...unshared, shares };
}

/** The namespace that created a topic has no claim to it once another one has owned it. */
function withOwner(topic: TopicRow, owner: TopicOwner | null): TopicRow {
  const { owner: _, ...unowned } = topic;
  if (owner === null) return unowned;
  const { madeIn, ...adopted } = unowned;
  return { ...(madeIn === owner.namespace ? unowned : adopted), owner };
}
