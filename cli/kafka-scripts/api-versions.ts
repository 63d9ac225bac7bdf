/* kafka-broker-api-versions.sh. */
import { apiVersions } from "#protocol/apis/18-api-versions.ts";
import type { Infer } from "#protocol/schema.ts";
import { reasonOf, throwIfError } from "../../client/errors.ts";
import { parseOptions } from "./options.ts";
import { CLIENT_OPTIONS, withCluster } from "./with-cluster.ts";

type ApiRange = Infer<typeof apiVersions.response>["apiKeys"][number];

/** The names of Kafka's APIs in the order of their keys. A dash stands for an API that Tidemark does not support. */
export const API_NAMES: readonly string[] = `
  Produce Fetch ListOffsets Metadata - - - - OffsetCommit OffsetFetch FindCoordinator JoinGroup Heartbeat
  LeaveGroup SyncGroup DescribeGroups ListGroups SaslHandshake ApiVersions CreateTopics DeleteTopics DeleteRecords
  InitProducerId OffsetForLeaderEpoch AddPartitionsToTxn AddOffsetsToTxn EndTxn WriteTxnMarkers TxnOffsetCommit
  DescribeAcls CreateAcls DeleteAcls DescribeConfigs AlterConfigs AlterReplicaLogDirs DescribeLogDirs
  SaslAuthenticate CreatePartitions CreateDelegationToken RenewDelegationToken ExpireDelegationToken
  DescribeDelegationToken DeleteGroups ElectLeaders IncrementalAlterConfigs AlterPartitionReassignments
  ListPartitionReassignments OffsetDelete DescribeClientQuotas AlterClientQuotas DescribeUserScramCredentials
  AlterUserScramCredentials - - - - - - - - DescribeCluster DescribeProducers - - - DescribeTransactions
  ListTransactions - ConsumerGroupHeartbeat ConsumerGroupDescribe - - - - ListConfigResources
  DescribeTopicPartitions ShareGroupHeartbeat ShareGroupDescribe ShareFetch ShareAcknowledge - - -
  InitializeShareGroupState ReadShareGroupState WriteShareGroupState DeleteShareGroupState
  ReadShareGroupStateSummary - - DescribeShareGroupOffsets AlterShareGroupOffsets DeleteShareGroupOffsets
`
  .trim()
  .split(/\s+/);

function apiLine({ apiKey, minVersion, maxVersion }: ApiRange): string {
  const name = API_NAMES[apiKey] ?? "-";
  const range = minVersion === maxVersion ? `${minVersion}` : `${minVersion} to ${maxVersion}`;
  return name === "-" ? `\tUNKNOWN(${apiKey}): ${range}` : `\t${name}(${apiKey}): ${range} [usable: ${maxVersion}]`;
}

/** As in Kafka, an unreachable advertised address is reported but is not a failure. Health checks depend on that. */
export function brokerApiVersions(args: readonly string[]): Promise<string[]> {
  const options = parseOptions(args, { accepted: CLIENT_OPTIONS, advice: () => "tidemark status" });
  return withCluster(options, (client) =>
    client.call(async (kafka) => {
      const { brokers } = await kafka.metadata([]);
      const describe = brokers.map(async (broker) => {
        const request = { clientSoftwareName: "tidemark", clientSoftwareVersion: "1" };
        const versions = await kafka
          .send(broker, apiVersions, request)
          .then((response) => `(\n${throwIfError(response).apiKeys.map(apiLine).join(",\n")}\n)`)
          .catch((error: unknown) => `ERROR: ${reasonOf(error)}`);
        const { host, port, nodeId, rack } = broker;
        return `${host}:${port} (id: ${nodeId} rack: ${rack} isFenced: false) -> ${versions}`;
      });
      return (await Promise.all(describe)).flatMap((text) => text.split("\n"));
    }),
  );
}
