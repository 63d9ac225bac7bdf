import { defineApi } from "../api.ts";
import { array, int16, int32, partitionIndex, string } from "../schema.ts";

/*
 * AlterReplicaLogDirs (KIP-113): has the broker that is asked keep replicas in another of its folders.
 */

const request = {
  dirs: array({
    path: string,
    topics: array({ name: string, partitions: array(partitionIndex) }),
  }),
};

const response = {
  throttleTimeMs: int32,
  results: array({
    topicName: string,
    partitions: array({ partitionIndex, errorCode: int16 }),
  }),
};

export const alterReplicaLogDirs = defineApi({
  key: 34,
  name: "AlterReplicaLogDirs",
  versions: { min: 1, max: 2 },
  flexibleFrom: 2,
  request,
  response,
});
