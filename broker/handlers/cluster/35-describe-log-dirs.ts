import { LOG_DIR } from "#contract/log-dir.ts";
import {
  type DescribeLogDirsRequest,
  type DescribeLogDirsResponse,
  describeLogDirs,
} from "#protocol/apis/35-describe-log-dirs.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { handler } from "../handler.ts";

/*
 * DescribeLogDirs: 1–5, at the broker that has the replicas.
 *
 * Behaviour: a broker has one data folder, which it calls "data" whatever its path is. The answer has the size of each
 * replica on this broker, and the total and usable bytes of the disk.
 */

type Topics = DescribeLogDirsResponse["results"][number]["topics"];

function describe(request: DescribeLogDirsRequest, broker: BrokerContext): DescribeLogDirsResponse {
  const { image } = broker;
  const asked = request.topics?.map(({ topic, partitions }) => ({ name: topic, partitions }));
  const all = (): { name: string; partitions: readonly number[] }[] =>
    image.topics().map(({ name, topicId }) => {
      return { name, partitions: image.partitions(topicId).map(({ partition }) => partition) };
    });
  const topics: Topics[number][] = [];
  for (const { name, partitions } of asked ?? all()) {
    const hosted = partitions.flatMap((partition) => sizeOf(broker, name, partition));
    if (hosted.length > 0) topics.push({ name, partitions: hosted });
  }
  const space = broker.space.latest;
  const disk = { totalBytes: space?.sizeBytes ?? -1, usableBytes: space?.freeBytes ?? -1 };
  return { throttleTimeMs: 0, errorCode: 0, results: [{ errorCode: 0, logDir: LOG_DIR, topics, ...disk }] };
}

function sizeOf(broker: BrokerContext, topic: string, partition: number): Topics[number]["partitions"][number][] {
  const replica = broker.replicas.getByName(topic, partition);
  if (replica === undefined) return [];
  const { log, highWatermark } = replica;
  return [
    {
      partitionIndex: partition as Topics[number]["partitions"][number]["partitionIndex"],
      partitionSize: log.sizeBytes,
      offsetLag: Math.max(0, highWatermark - log.logEnd),
      isFutureKey: false,
    },
  ];
}

export const describeLogDirsHandler = handler(
  describeLogDirs,
  { served: { min: 1, max: 5 } },
  (request, call, broker) => {
    const denial = clusterDenial(call, "DESCRIBE");
    if (denial === null) return call.answer(describe(request, broker));
    call.answer({ throttleTimeMs: 0, errorCode: denial.errorCode, results: [] });
  },
);
