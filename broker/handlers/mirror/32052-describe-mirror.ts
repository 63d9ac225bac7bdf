import { EVERY_NAME } from "#contract/acls.ts";
import { MIRRORED_SYNC_FEATURE } from "#contract/features.ts";
import { sourceConfigOf } from "#contract/kept-config.ts";
import { type AuthorizationState, type TopicMirror, withShownFailure } from "#contract/mirror.ts";
import { FLUSH_MESSAGES_KEY } from "#contract/record-protection.ts";
import type { TopicRow } from "#contract/rows.ts";
import {
  type DescribeMirrorRequest,
  type DescribeMirrorResponse,
  describeMirror,
} from "#protocol/apis/32052-describe-mirror.ts";
import type { BrokerContext } from "../../context/context.ts";
import { ANONYMOUS, Client } from "../../security/access-control.ts";
import { type Call, handler } from "../handler.ts";
import { visibleMirror } from "./visible-issues.ts";

/*
 * DescribeMirror: 0–1, at every broker for the partitions that it leads, at any broker for the rest.
 *
 * Behaviour: omits unknown topics, topics that were never mirrored, and topics that the client may not describe.
 */

type LedPartition = DescribeMirrorResponse["topics"][number]["ledPartitions"][number];

function describe(request: DescribeMirrorRequest, call: Call<DescribeMirrorResponse>, broker: BrokerContext): void {
  const { image } = broker;
  const names = request.topics === null ? null : new Set(request.topics);
  const isListed = (name: string): boolean => names?.has(name) !== false && call.sees("DESCRIBE", "TOPIC", name);
  const promotions = [...image.promotions.values()].filter(({ name }) => isListed(name));
  const promoted = new Set(promotions.map(({ topicId }) => topicId));
  const rows = [...image.topics()].filter(
    ({ topicId, name, mirror }) => promoted.has(topicId) || (mirror !== undefined && isListed(name)),
  );
  const inVersion = (mirror: TopicMirror): TopicMirror =>
    call.header.apiVersion === 0 ? withShownFailure(mirror) : mirror;
  const copiesSync = broker.controllerHas(MIRRORED_SYNC_FEATURE);
  call.answer({
    throttleTimeMs: 0,
    topics: rows.map((row) => ({
      name: row.name,
      topicId: row.topicId,
      partitionCount: row.partitionCount,
      mirror: row.mirror === undefined ? null : JSON.stringify(inVersion(visibleMirror(row.mirror, call))),
      // A mirror sends these back to resume a topic, and the controller accepts no local key from it.
      copiedConfig: JSON.stringify(sourceConfigOf(row)),
      ledPartitions: row.mirror === undefined ? [] : ledPartitionsOf(broker, row),
      closedEnds: row.closedLogs?.map(({ logEnd }) => logEnd) ?? [],
      flushMessages: copiesSync ? (row.config[FLUSH_MESSAGES_KEY] ?? "") : null,
    })),
    promotions: promotions.map((row) => JSON.stringify(row)),
    authorization: authorizationOf(broker),
  });
}

function authorizationOf({ access }: BrokerContext): AuthorizationState {
  if (access === null) return "None";
  if (!access.isEnforced) return "Report";
  const { rights } = new Client(access, { principal: ANONYMOUS, host: "" });
  // Only a superuser is allowed anything without an ACL.
  const { isAllowed, rule } = rights.verdict("READ", "TOPIC", EVERY_NAME);
  return isAllowed && rule === null ? "AnonymousSuperUser" : "Enforce";
}

function ledPartitionsOf({ image, replicas }: BrokerContext, { topicId }: TopicRow): LedPartition[] {
  return image.partitions(topicId).flatMap(({ partition }) => {
    const replica = replicas.get(topicId, partition);
    if (replica?.role !== "leader" || replica.writes.mirror === null) return [];
    const { log, leaderEpoch, highWatermark } = replica;
    const { logStart, logEnd } = log;
    const { hasOpenTransaction } = log.producers;
    const lag = replica.writes.mirror.lag.report(highWatermark);
    return [{ partition, leaderEpoch, logStart, logEnd, highWatermark, hasOpenTransaction, ...lag }];
  });
}

export const describeMirrorHandler = handler(describeMirror, { served: { min: 0, max: 1 } }, describe);
