import { kafkaErrors } from "#base/error-codes.ts";
import {
  type DescribeClusterRequest,
  type DescribeClusterResponse,
  describeCluster,
} from "#protocol/apis/60-describe-cluster.ts";
import { NOT_REQUESTED, operationsOnCluster } from "../shared/authorized-operations.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";
import { controllerOf, endpointOf, listedBrokers } from "../shared/leaders.ts";

/*
 * DescribeCluster: 0–2, at any broker.
 *
 * Behaviour: describes brokers. Requests for controllers are refused, because the controller has no Kafka port.
 */

const BROKERS = 1;
const CONTROLLERS = 2;

function describe(
  request: DescribeClusterRequest,
  call: Call<unknown>,
  broker: BrokerContext,
): DescribeClusterResponse {
  const { endpointType, includeClusterAuthorizedOperations, includeFencedBrokers } = request;
  const { listener } = call;
  const clusterId = broker.clusterId;
  if (endpointType !== BROKERS) {
    const isKnown = endpointType === CONTROLLERS;
    const errorCode = isKnown ? kafkaErrors.MISMATCHED_ENDPOINT_TYPE : kafkaErrors.UNSUPPORTED_ENDPOINT_TYPE;
    const errorMessage = "only brokers can be described (endpoint type 1)";
    return { throttleTimeMs: 0, errorCode, errorMessage, endpointType, clusterId, brokers: [] };
  }
  const rows = broker.image.brokers().filter(({ isFenced }) => includeFencedBrokers || !isFenced);
  const brokers = rows.flatMap((row) => {
    const endpoint = endpointOf(row, listener);
    if (endpoint === undefined) return [];
    const { host, port } = endpoint;
    return [{ brokerId: row.id, host, port, rack: row.rack, isFenced: row.isFenced }];
  });
  return {
    throttleTimeMs: 0,
    errorCode: 0,
    endpointType,
    clusterId,
    controllerId: controllerOf(broker, listedBrokers(broker, listener)),
    brokers,
    clusterAuthorizedOperations: includeClusterAuthorizedOperations ? operationsOnCluster(call) : NOT_REQUESTED,
  };
}

export const describeClusterHandler = handler(
  describeCluster,
  { served: { min: 0, max: 2 } },
  (request, call, broker) => call.answer(describe(request, call, broker)),
);
