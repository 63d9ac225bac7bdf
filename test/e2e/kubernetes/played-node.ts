import { nodeClock } from "#adapters/node-clock.ts";
import { nodeRandom } from "#adapters/node-random.ts";
import { every, type Timer } from "#base/clock.ts";
import { silent } from "#base/logging.ts";
import type { ApiClient } from "../../../operator/adapters/kubernetes/api-client.ts";
import { objectPath } from "../../../operator/adapters/kubernetes/paths.ts";
import { WatchCache } from "../../../operator/adapters/kubernetes/watch-cache.ts";
import { type KubernetesObject, objectNameOf } from "../../../operator/ports/kubernetes.ts";
import { call } from "../../harness/played-cluster/venue.ts";
import { ownAddress } from "./scenario-container.ts";

const NAME = "played";
const KEY = "tidemark.dev/played";
const NODE_PATH = `/api/v1/nodes/${NAME}`;
const HEARTBEAT_MS = 2000;
const TIMEOUT_MS = 30_000;

/** Fields of a Cluster's spec that put its pods on the played node. */
export const ON_PLAYED_NODE = {
  storage: { ephemeral: true, deletionPolicy: "Delete" },
  tolerations: [{ key: KEY, operator: "Exists" }],
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: KEY, operator: "Exists" }] }],
      },
    },
  },
};

/** A node whose kubelet this program plays: the pods of one namespace are ready at once, and run nothing. */
export class PlayedNode {
  readonly #client: ApiClient;
  readonly #pods: WatchCache;
  readonly #heart: Timer;

  private constructor(client: ApiClient, namespace: string) {
    this.#client = client;
    this.#pods = new WatchCache(
      { clock: nodeClock, random: nodeRandom, logger: silent, client },
      { kind: "Pod", namespaces: [namespace], onChange: (pod) => this.#play(pod) },
    );
    this.#heart = every(nodeClock, HEARTBEAT_MS, () => {
      const room = { cpu: "1000", memory: "1Ti", pods: "1000" };
      const conditions = [{ type: "Ready", status: "True", lastHeartbeatTime: new Date() }];
      this.#report(NODE_PATH, { capacity: room, allocatable: room, conditions });
    });
  }

  static async start(client: ApiClient, namespace: string): Promise<PlayedNode> {
    const metadata = { name: NAME, labels: { [KEY]: "true", "kubernetes.io/hostname": NAME } };
    const body = { metadata, spec: { taints: [{ key: KEY, effect: "NoSchedule" }] } };
    await call({ client }, { method: "POST", path: "/api/v1/nodes", body });
    return new PlayedNode(client, namespace);
  }

  /** Kubernetes removes the pods of a node that is gone. */
  async stop(): Promise<void> {
    this.#heart.cancel();
    this.#pods.stop();
    await call({ client: this.#client }, { method: "DELETE", path: NODE_PATH });
  }

  #play(pod: KubernetesObject): void {
    const { nodeName, containers } = pod["spec"] as {
      nodeName?: string;
      containers: { name: string; image: string }[];
    };
    if (nodeName !== NAME) return;
    const path = objectPath({ ...objectNameOf(pod), kind: "Pod" });
    const { conditions = [] } = pod["status"] as { conditions?: { type: string; status: string }[] };
    if (conditions.some(({ type, status }) => type === "Ready" && status === "True")) return;
    this.#report(path, {
      phase: "Running",
      hostIP: ownAddress(),
      podIP: ownAddress(),
      conditions: [{ type: "Ready", status: "True", lastTransitionTime: new Date() }],
      containerStatuses: containers.map(({ name, image }) => ({ name, image, ready: true, state: { running: {} } })),
    });
  }

  #report(path: string, status: object): void {
    const contentType = "application/merge-patch+json";
    void this.#client.request({
      method: "PATCH",
      path: `${path}/status`,
      contentType,
      body: { status },
      timeoutMs: TIMEOUT_MS,
    });
  }
}
