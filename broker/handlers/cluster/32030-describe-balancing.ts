import type { HealingStatus } from "#contract/healing.ts";
import type { BrokerContext } from "../../context/context.ts";
import { askController } from "../../context/controller-calls.ts";
import { type DescribeBalancingResponse, describeBalancing } from "#protocol/apis/32030-describe-balancing.ts";
import { type Call, handler } from "../handler.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";

/*
 * DescribeBalancing: 0, at any broker, from the controller. It requires DESCRIBE on the cluster, and omits the
 * partitions of topics that the client may not describe.
 */

const wireHealing = (healing: HealingStatus): DescribeBalancingResponse["healing"] => ({
  ...healing,
  afterMs: healing.afterMs ?? -1,
  brokers: healing.brokers.map((one) => ({ ...one, remainingMs: Math.ceil(one.remainingMs) })),
  returning: healing.returning ?? [],
});

async function describe(
  { timeoutMs }: { timeoutMs: number },
  call: Call<DescribeBalancingResponse>,
  broker: BrokerContext,
): Promise<void> {
  const response =
    clusterDenial(call, "DESCRIBE") ?? (await askController(broker, { kind: "describeBalancing" }, timeoutMs));
  if (response.kind === "failed") {
    return call.answer({ ...response, throttleTimeMs: 0, healing: null, balancing: null, moves: [] });
  }
  const { healing, balancing, moves, throttledMoves, throttles, stalledMoves } = response;
  const isVisible = ({ topic }: { topic: string }): boolean => call.sees("DESCRIBE", "TOPIC", topic);
  call.answer({
    throttleTimeMs: 0,
    errorCode: 0,
    errorMessage: null,
    healing: healing && wireHealing(healing),
    balancing: balancing && { ...balancing, hotPartitions: balancing.hotPartitions.filter(isVisible) },
    moves: moves.filter(isVisible),
    throttledMoves: throttledMoves.filter(isVisible),
    throttles: throttles.filter(isVisible),
    stalledMoves,
  });
}

export const describeBalancingHandler = handler(describeBalancing, { served: { min: 0, max: 0 } }, describe);
