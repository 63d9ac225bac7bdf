import type { PartitionResponse } from "../../../client/consumer/fetch-request.ts";
import { EARLIEST, LATEST } from "../../../client/topic-metadata.ts";
import type { InputOf, OutputOf } from "../../api/api.ts";
import { ProblemError } from "../../api/problem.ts";
import type { RequestContext } from "../route.ts";
import { PARTITION_BYTES_MAX } from "./partition-scan.ts";
import { runJob } from "./resources.ts";
import { failureTexts, RETRY_BUDGET_MS, RETRY_MS, TopicSource } from "./topic-source.ts";

type RecordAddress = InputOf<"records.describe">;

/** The first batch of a response is returned whole. */
const FIRST_BATCH_ONLY = 1;

/**
 * Fetches the batch with one offset, also of an open or aborted transaction, as the input of a worker's job.
 * @throws ProblemError
 */
export async function fetchRecord({ topic, topicId, partition, offset }: RecordAddress, context: RequestContext) {
  const source = await TopicSource.open(context, { topic, isCommittedOnly: false });
  if (topicId !== undefined && topicId !== source.topicId) {
    throw new ProblemError({
      kind: "gone",
      message: `the record is gone: topic ${topic} was deleted and created again`,
    });
  }
  source.partitions([partition]);
  const missing = (why: string): ProblemError =>
    new ProblemError({ kind: "not-found", message: `offset ${offset} of partition ${partition} ${why}` });
  const fetch = async (isCommittedOnly: boolean): Promise<PartitionResponse> => {
    const untilMs = performance.now() + RETRY_BUDGET_MS;
    // After the last stable offset, only a later marker shows that a transaction was aborted.
    const from = [{ partition, offset, maxBytes: isCommittedOnly ? FIRST_BATCH_ONLY : PARTITION_BYTES_MAX }];
    for (let awaitsDownload = false; ;) {
      const [fetched] = await source.fetch(from, { isCommittedOnly, awaitsDownload });
      if (fetched?.kind === "response") {
        if (fetched.response.batches.length > 0 || offset >= fetched.response.visibleEnd) return fetched.response;
        // The leader may be downloading the batch from its object store.
        if (!awaitsDownload) {
          awaitsDownload = true;
          continue;
        }
        if (!(await source.isRemoteOnly({ partition, offset }))) return fetched.response;
      }
      const bounds = fetched?.kind === "out-of-range" ? await source.offsets([partition], [EARLIEST, LATEST]) : null;
      const [start, end] = bounds?.get(partition) ?? [];
      if (typeof start === "number" && offset < start) throw missing(`has been deleted; the log starts at ${start}`);
      if (typeof end === "number" && offset >= end) throw missing(`has not been written; the log ends before ${end}`);
      if (performance.now() > untilMs) {
        const reason = fetched?.kind === "failed" ? fetched.reason : "the leader returned no records";
        throw new ProblemError({ kind: "unavailable", message: failureTexts([[partition, reason]])[0]! });
      }
      await source.pause(RETRY_MS);
      await source.refresh();
    }
  };
  // Only a fetch with read_committed lists the aborted transactions.
  const committed = await fetch(true);
  const { highWatermark, visibleEnd } = committed;
  if (offset >= highWatermark) throw missing(`has not been written; the log ends before ${highWatermark}`);
  const isPending = offset >= visibleEnd;
  return {
    job: { topic, offset, piece: isPending ? await fetch(false) : committed },
    isPending,
    topicId: source.topicId,
  };
}

export async function describeRecord(
  address: RecordAddress,
  context: RequestContext,
): Promise<OutputOf<"records.describe">> {
  const { job, isPending, topicId } = await fetchRecord(address, context);
  for (;;) {
    const detail = await runJob(context, { kind: "describe", ...job });
    if (detail === null) continue;
    const transaction = isPending && detail.transaction !== "aborted" ? "pending" : detail.transaction;
    return { ...detail, topicId, transaction };
  }
}
