import { demotedBrokersOf } from "#contract/degraded-brokers.ts";
import {
  type DescribeDemotionsRequest,
  type DescribeDemotionsResponse,
  describeDemotions,
} from "#protocol/apis/32033-describe-demotions.ts";
import type { BrokerContext } from "../../context/context.ts";
import { askController } from "../../context/controller-calls.ts";
import { type Call, handler } from "../handler.ts";
import { isAllowedOnCluster } from "../shared/cluster-authorization.ts";

/*
 * DescribeDemotions: 0, at any broker. Like the cluster events, it shows demotions to every client.
 *
 * Behaviour: demotions come from the broker's copy of the metadata, so they need no controller. Partitions of topics
 * that the client may not describe are never named. DESCRIBE on the cluster adds the suspects and the progress, and
 * the count of those partitions to a request for all topics.
 */

const UNUSED_FIELDS = { waitMs: 0, peers: [], probationMs: 0, isForced: false, isManaged: false };

const NO_EVIDENCE = { reason: "", waitMs: 0, peers: [] };

type ControllerFields = Pick<DescribeDemotionsResponse, "suspects" | "progress">;

async function controllerFieldsOf(context: BrokerContext, timeoutMs: number): Promise<ControllerFields> {
  const response = timeoutMs > 0 ? await askController(context, { kind: "describeBalancing" }, timeoutMs) : null;
  if (response === null || response.kind === "failed") return { suspects: [] };
  const { suspects, demotionProgress } = response;
  return {
    suspects: suspects.map((suspect) => ({ ...suspect, waitMs: Math.round(suspect.waitMs) })),
    progress: demotionProgress.map(({ broker, evidence = NO_EVIDENCE, healthyMs, lag }) => ({
      ...evidence,
      broker,
      healthyMs,
      lagPartitions: lag?.partitions ?? -1,
      lagRecords: lag?.records ?? -1,
    })),
  };
}

async function describe(
  { topic, partitionsMax, timeoutMs }: DescribeDemotionsRequest,
  call: Call<DescribeDemotionsResponse>,
  context: BrokerContext,
): Promise<void> {
  const mayDescribeCluster = isAllowedOnCluster(call, "DESCRIBE");
  const controllerFields = await controllerFieldsOf(context, mayDescribeCluster ? timeoutMs : 0);
  const { image } = context;
  const isVisible = (name: string): boolean => call.sees("DESCRIBE", "TOPIC", name);
  const isSelected = (name: string): boolean =>
    topic === null ? mayDescribeCluster || isVisible(name) : name === topic && isVisible(name);
  const demoted = demotedBrokersOf(image.brokers(), {
    partitionsMax: Math.max(partitionsMax, 0),
    rows: () => image.topics().flatMap(({ name, topicId }) => (isSelected(name) ? image.partitions(topicId) : [])),
    topicOf: ({ topicId }) => {
      const { name } = image.topic(topicId)!;
      return isVisible(name) ? name : undefined;
    },
  });
  const demotedBrokers = demoted.map(({ demotion, ...broker }) => ({ ...UNUSED_FIELDS, ...demotion, ...broker }));
  call.answer({ throttleTimeMs: 0, demotedBrokers, ...controllerFields });
}

export const describeDemotionsHandler = handler(describeDemotions, { served: { min: 0, max: 0 } }, describe);
