import type { OffsetForLeaderEpochRequest } from "#protocol/apis/23-offset-for-leader-epoch.ts";
import type { AskBroker } from "#protocol/question.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";

/** Responds to the requests of `LeaderLog` from a log. Without a log, the leader is unreachable. */
export const askingLog = (logOf: () => PartitionLog | undefined): AskBroker =>
  (async (_, { api, body }) => {
    const log = logOf();
    if (log === undefined) return { kind: "unsent" };
    const respond = (fields: object) => ({
      kind: "answered",
      body: { topics: [{ partitions: [{ errorCode: 0, ...fields }] }] },
    });
    if (api.name === "ListOffsets") return respond({ offset: log.logStart });
    const { topics } = body as unknown as OffsetForLeaderEpochRequest;
    const { epoch, endOffset } = log.endOffsetFor(topics[0]!.partitions[0]!.leaderEpoch);
    return respond({ leaderEpoch: epoch, endOffset });
  }) as AskBroker;
