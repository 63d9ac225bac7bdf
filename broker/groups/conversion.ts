import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import { HostedClassicGroup } from "./classic/hosted-classic-group.ts";
import { CONSUMER } from "#protocol/subscription.ts";
import type { ConsumerGroup } from "./consumer/consumer-group-state.ts";
import { type HeartbeatAnswer, refusal } from "./consumer/heartbeat.ts";
import { upgraded } from "./consumer/migration-state.ts";
import type { HostedGroup } from "./hosted-group.ts";

/**
 * Has a new group of KIP-848 take over the members of the one that had its id. Returns why it cannot; null when it has.
 * The group's changes are still to be written.
 */
export function takeOver(
  group: ConsumerGroup,
  of: { id: string; former: HostedGroup | undefined; topicOf: TopicOf; nowMs: number },
): HeartbeatAnswer | null {
  const { id, former, topicOf, nowMs } = of;
  const no = (why: string): HeartbeatAnswer => refusal(kafkaErrors.GROUP_ID_NOT_FOUND, `group ${id} ${why}`);
  if (former === undefined) return null;
  if (!(former instanceof HostedClassicGroup)) return no("uses another group protocol");
  const { group: classic } = former;
  // One that has been given an id, and has not joined with it yet, is no member.
  if (classic.members.length === 0) return null;
  const { migrationPolicy, membersMax } = group.limits;
  if (classic.protocolType !== CONSUMER) return no("has classic members whose protocol type is not consumer");
  if (migrationPolicy === "disabled" || migrationPolicy === "downgrade") {
    return no("has classic members, and group.consumer.migration.policy does not allow an online upgrade");
  }
  if (classic.members.length > membersMax)
    return no(`has more members than group.consumer.max.size allows (${membersMax})`);
  const changes = upgraded(classic, topicOf);
  if (changes === null) return no("has classic members whose subscriptions cannot be parsed");
  for (const change of changes) group.change(change);
  group.restart(nowMs);
  return null;
}

type TopicOf = (name: string) => { readonly topicId: TopicId } | undefined;
