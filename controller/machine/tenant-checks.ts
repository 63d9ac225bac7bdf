import { kafkaErrors } from "#base/error-codes.ts";
import type { Outcome, Requester } from "#contract/admin-calls.ts";
import { topicValue } from "#contract/config-values.ts";
import type { TopicRow } from "#contract/rows.ts";
import { countingNamespaceOf, isTenant } from "#contract/tenancy.ts";
import { type TopicValues, type Violation, violationOf } from "#contract/tenant-policy.ts";
import { targetOf } from "./reassignment.ts";
import { type State, topicByName, topicLayers } from "./state.ts";

interface Proposal {
  /** Undefined: an administrator, whom no limit blocks. */
  readonly namespace: string | undefined;
  /** The topic's row after the change. */
  readonly topic: TopicRow;
  /** Default: the topic's present one. */
  readonly replicationFactor?: number;
}

/** Null unless a tenant proposes a change that exceeds a limit. `state` is that before the change. */
export function limitProblem(state: State, { namespace, topic, replicationFactor }: Proposal): Violation | null {
  const { tenancy } = state;
  if (!isTenant(tenancy, namespace)) return null;
  const before = state.topics.get(topic.topicId);
  const first = state.partitions.get(topic.topicId)?.[0];
  const factor = first === undefined ? 0 : targetOf(first).length;
  const layers = topicLayers(state);
  const valuesOf = ({ config }: TopicRow, replicas: number): TopicValues => ({
    replicationFactor: replicas,
    setting: (key) => topicValue(key, config, layers),
  });
  // `access` may let a tenant change another tenant's topic, which must stay within the limits of that one.
  const charged = countingNamespaceOf(topic);
  const counted = before !== undefined && countingNamespaceOf(before) === charged ? before.partitionCount : 0;
  const isCharged = isTenant(tenancy, charged);
  const judged = isCharged ? charged : namespace;
  return violationOf(tenancy, {
    namespace: judged,
    topic: topic.name,
    before: before === undefined ? null : valuesOf(before, factor),
    after: valuesOf(topic, replicationFactor ?? factor),
    partitions: {
      used: state.usages.get(judged)?.partitionCount ?? 0,
      added: isCharged ? topic.partitionCount - counted : 0,
    },
  });
}

/** Rejects a request whose broker did not know yet that the name belongs to a foreign topic. */
export function foreignProblem(
  state: State,
  requester: Requester | undefined,
  name: string,
): (Outcome & { readonly errorMessage: string }) | null {
  const topic = topicByName(state, name);
  if (topic === null || topic.madeIn === requester?.namespace || requester?.ownTopics?.includes(name) !== true) {
    return null;
  }
  return { errorCode: kafkaErrors.TOPIC_AUTHORIZATION_FAILED, errorMessage: "Authorization failed." };
}
