import { nodeClock } from "#adapters/node-clock.ts";
import type { Logger } from "#base/logging.ts";
import { noAnswer, type Requester } from "../adapters/kubernetes/api-request.ts";
import { ApiShardObjects } from "../adapters/kubernetes/api-shard-objects.ts";
import { ShardStore } from "../adapters/kubernetes/shard-store.ts";
import type { ClusterName } from "../ports/cluster-control.ts";
import type { StorePorts } from "./hosted-controller.ts";

/** One cluster's metadata in the API server. */
export function storePorts(
  { client, logger }: { client: Requester; logger: Logger },
  { namespace, name: cluster }: ClusterName,
): StorePorts {
  const objectsBy = (through: Requester): ApiShardObjects => new ApiShardObjects(through, { namespace, cluster });
  return {
    storeOf: ({ owner, isRecovering, mustExist, mayRead }) =>
      new ShardStore(
        { objects: objectsBy(rationed(client, mayRead)), clock: nodeClock, logger },
        { cluster, labels: { "tidemark.dev/cluster": cluster }, owner, isRecovering, mustExist },
      ),
    setOwner: (owner) => objectsBy(client).setOwner(owner),
  };
}

/** Holds back pages of a list that may not be read, before the store unpacks them. */
function rationed(client: Requester, mayRead: (sizeBytes: number) => boolean): Requester {
  let listedBytes = 0;
  return {
    async request(request) {
      const answer = await client.request(request);
      if (answer.status !== 200 || !Object.hasOwn(answer.body ?? {}, "items")) return answer;
      listedBytes = (/[?&]continue=[^&]/.test(request.path) ? listedBytes : 0) + (answer.sizeBytes ?? 0);
      return mayRead(listedBytes) ? answer : noAnswer("the metadata is large enough to need its own thread");
    },
  };
}
