import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId, PartitionIndex } from "#base/ids.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import {
  type AlterPartitionReassignmentsRequest,
  type AlterPartitionReassignmentsResponse,
  alterPartitionReassignments,
  NO_THROTTLE,
} from "#protocol/apis/45-alter-partition-reassignments.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { askController } from "../../context/controller-calls.ts";
import { type Call, handler } from "../handler.ts";

/*
 * AlterPartitionReassignments: 0–1, at any broker. The controller decides. A partition gets the brokers that its
 * replicas shall be on, or null to cancel a reassignment.
 *
 * Behaviour: one result for each partition. Answered when the reassignments have begun; ListPartitionReassignments
 * shows their progress. A second target replaces the first. The response repeats the throttle, so a request without
 * partitions tests whether the cluster supports throttles.
 */

interface Asked {
  readonly topic: string;
  readonly partition: PartitionIndex;
  readonly replicas: readonly BrokerId[] | null;
}

async function alter(
  request: AlterPartitionReassignmentsRequest,
  call: Call<AlterPartitionReassignmentsResponse>,
  broker: BrokerContext,
): Promise<void> {
  const { timeoutMs, throttleBytesPerSecond, allowReplicationFactorChange: mayChangeReplicationFactor } = request;
  const asked = request.topics.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ partitionIndex: partition, replicas }): Asked => ({ topic, partition, replicas })),
  );
  const outcomes = new Map<Asked, Outcome>();
  for (const one of asked) if (one.replicas?.some((id) => id < 0) === true) outcomes.set(one, NO_BROKER);
  const sound = asked.filter((one) => !outcomes.has(one));
  const throttle = throttleBytesPerSecond === NO_THROTTLE ? {} : { throttleBytesPerSecond };
  const proposal = { kind: "alterReassignments", partitions: sound, mayChangeReplicationFactor, ...throttle } as const;
  const response =
    clusterDenial(call, "ALTER") ??
    throttleProblem(throttleBytesPerSecond) ??
    (await askController(broker, proposal, timeoutMs));
  const general = response.kind === "failed" ? response : NO_ERROR;
  for (const [index, one] of sound.entries()) {
    outcomes.set(one, response.kind === "failed" ? response : (response.partitions[index] ?? NO_ERROR));
  }
  call.answer({
    throttleTimeMs: 0,
    allowReplicationFactorChange: mayChangeReplicationFactor,
    errorCode: general.errorCode,
    errorMessage: general.errorMessage,
    responses: Array.from(
      Map.groupBy(asked, ({ topic }) => topic),
      ([name, partitions]) => ({ name, partitions: partitions.map((one) => answerOf(one, outcomes.get(one)!)) }),
    ),
    throttleBytesPerSecond,
  });
}

function throttleProblem(bytesPerSecond: number): ({ kind: "failed" } & Outcome) | null {
  if (bytesPerSecond === NO_THROTTLE || (Number.isSafeInteger(bytesPerSecond) && bytesPerSecond >= 1)) return null;
  const errorMessage = `The throttle must be between 1 and ${Number.MAX_SAFE_INTEGER} bytes per second.`;
  return { kind: "failed", errorCode: kafkaErrors.INVALID_REQUEST, errorMessage };
}

const answerOf = ({ partition: partitionIndex }: Asked, { errorCode, errorMessage }: Outcome) => ({
  partitionIndex,
  errorCode,
  errorMessage,
});

const NO_ERROR: Outcome = { errorCode: 0, errorMessage: null };
const NO_BROKER: Outcome = {
  errorCode: kafkaErrors.INVALID_REPLICA_ASSIGNMENT,
  errorMessage: "The target assignment lists a negative broker id.",
};

export const alterPartitionReassignmentsHandler = handler(
  alterPartitionReassignments,
  { served: { min: 0, max: 1 } },
  alter,
);
