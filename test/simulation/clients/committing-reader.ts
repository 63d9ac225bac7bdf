import { sleep } from "#base/clock.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { ClusterClient } from "./cluster-client.ts";
import { Routes } from "./routes.ts";

export interface CommittingOptions {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  readonly isStopped: () => boolean;
  /** Called before a commit is sent. The returned function is called if the coordinator confirms it. */
  readonly committing: (offset: number) => () => void;
}

const RETRY_MS = 100;

/** Commits each new high watermark at once, so that the committed offset follows the data within milliseconds. */
export async function commitHighWatermarks(client: ClusterClient, options: CommittingOptions): Promise<void> {
  const { group, topic, partition } = options;
  const routes = new Routes(client);
  const [leader, coordinator] = [{ kind: "leader", topic, partition } as const, { kind: "group", key: group } as const];
  let position = 0;
  while (!options.isStopped()) {
    const topics = [{ topic, partitions: [{ partition, fetchOffset: position, partitionMaxBytes: 1 }] }];
    const body = { maxWaitMs: 500, minBytes: 1, topics, forgottenTopicsData: [] };
    const answer = (await (await routes.to(leader))?.ask(fetch, 12, body as never))?.responses[0]?.partitions[0];
    if (answer?.errorCode !== 0) {
      if (answer?.errorCode === kafkaErrors.OFFSET_OUT_OF_RANGE) position = Math.max(position, answer.logStartOffset);
      routes.forget(leader);
      await sleep(client.process.clock, RETRY_MS);
      continue;
    }
    if (answer.highWatermark <= position) continue;
    position = answer.highWatermark;
    const connection = await routes.to(coordinator);
    const partitions = [{ partitionIndex: partition, committedOffset: position, committedMetadata: null }];
    const confirmed = options.committing(position);
    const commit = { groupId: group, memberId: "", topics: [{ name: topic, partitions }] };
    const response = await connection?.ask(offsetCommit, 8, commit as never);
    if (response?.topics[0]?.partitions[0]?.errorCode === 0) confirmed();
    else routes.forget(coordinator);
  }
}
