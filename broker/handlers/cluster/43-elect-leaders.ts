import { kafkaErrors } from "#base/error-codes.ts";
import type { PartitionIndex } from "#base/ids.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import { type ElectLeadersRequest, type ElectLeadersResponse, electLeaders } from "#protocol/apis/43-elect-leaders.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { askController } from "../../context/controller-calls.ts";
import { type Call, handler } from "../handler.ts";

/*
 * ElectLeaders: 0–2, at any broker. The controller decides. A preferred election moves leadership to the first replica.
 * An unclean one lets a replica lead that may lack acknowledged records, when no other replica can.
 *
 * Behaviour: one result for each partition that the request names. A request for all partitions gets results only for
 * those that needed an election.
 */

type Election = Extract<AdminRequest, { kind: "electLeaders" }>;
type Elected = Extract<AdminResponse, { kind: "electLeaders" }>["partitions"][number];
type Result = NonNullable<ElectLeadersResponse["replicaElectionResults"]>[number];

const elections: readonly Election["election"][] = ["preferred", "unclean"];

/** First version in which the answer itself has an error code. */
const ERROR_SINCE = 1;

async function elect(
  request: ElectLeadersRequest,
  call: Call<ElectLeadersResponse>,
  broker: BrokerContext,
): Promise<void> {
  const election = elections[request.electionType];
  const asked = request.topicPartitions;
  const partitions =
    asked?.flatMap(({ topic, partitions: indexes }) => indexes.map((partition) => ({ topic, partition }))) ?? null;
  const response =
    election === undefined
      ? UNKNOWN_ELECTION
      : (clusterDenial(call, "ALTER") ??
        (await askController(broker, { kind: "electLeaders", election, partitions }, request.timeoutMs)));
  if (response.kind === "failed") {
    const { errorCode, errorMessage } = response;
    const failed = (partitions ?? []).map((partition) => ({ ...partition, errorCode, errorMessage }));
    const general = call.header.apiVersion >= ERROR_SINCE ? errorCode : 0;
    return call.answer({ throttleTimeMs: 0, errorCode: general, replicaElectionResults: byTopic(failed) });
  }
  const told = response.partitions.filter(
    ({ errorCode }) => asked !== null || errorCode !== kafkaErrors.ELECTION_NOT_NEEDED,
  );
  call.answer({ throttleTimeMs: 0, errorCode: 0, replicaElectionResults: byTopic(told) });
}

const UNKNOWN_ELECTION = {
  kind: "failed",
  errorCode: kafkaErrors.INVALID_REQUEST,
  errorMessage: "the election type must be preferred (0) or unclean (1)",
} as const;

const byTopic = (elected: readonly Elected[]): Result[] =>
  Array.from(
    Map.groupBy(elected, ({ topic }) => topic),
    ([topic, partitions]) => ({
      topic,
      partitionResult: partitions.map(({ partition, errorCode, errorMessage }) => {
        return { partitionId: partition as PartitionIndex, errorCode, errorMessage };
      }),
    }),
  );

export const electLeadersHandler = handler(electLeaders, { served: { min: 0, max: 2 } }, elect);
