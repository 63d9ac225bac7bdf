import type { MirrorProgress } from "#contract/mirror-progress.ts";
import { describeMirror } from "#protocol/apis/32052-describe-mirror.ts";
import type { Infer } from "#protocol/schema.ts";
import { mirrorProgressOf } from "../../../client/admin/mirror-progress.ts";
import { mergedStatus } from "../../../client/admin/mirror-status.ts";
import type { Connection } from "../../../client/network/connection.ts";
import { kept } from "./identity.ts";
import type { TrackedTopics } from "./tracked-topic.ts";

type Response = Infer<typeof describeMirror.response>;

const NO_MIRRORS: Response = { throttleTimeMs: 0, topics: [], promotions: [] };

export const readMirrors = async (broker: Connection): Promise<Response> =>
  broker.supports(describeMirror) ? broker.send(describeMirror, { topics: null }) : NO_MIRRORS;

/**
 * @param rows  The response of the polled broker. If it is null, topics stay mirrored, and their lag becomes unknown.
 * @param all  The responses of the leaders.
 */
export function applyMirrors(topics: TrackedTopics, rows: Response | null, all: readonly Response[]): void {
  const found = new Map<string, MirrorProgress>();
  for (const topic of rows === null ? [] : mergedStatus(rows, all).topics) {
    if (topic.mirror !== null) found.set(topic.topicId, mirrorProgressOf(topic, topic.mirror));
  }
  for (const topic of topics.values()) {
    const { mirror: before, id, partitions } = topic;
    const unknown = before && {
      ...before,
      lagRecords: null,
      lagSeconds: null,
      unreportedPartitions: partitions.length,
    };
    const after = rows === null ? unknown : (found.get(id) ?? null);
    // A failure never changes.
    topic.mirror = after && kept(before, { ...after, failure: after.failure && (before?.failure ?? after.failure) });
  }
}
