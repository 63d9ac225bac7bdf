import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { CLUSTER_LABEL } from "../../../operator/specs/naming.ts";
import { until } from "../kubernetes/shell.ts";
import type { PlayedCluster } from "./played-cluster.ts";
import { applyTopic } from "./topic-resources.ts";
import { call, forNumbers, type Venue, whenSaid } from "./venue.ts";

/** Breaks one Cluster on purpose. `meanwhile` runs once the Cluster says what is wrong. */
export type Breakage = (venue: Venue, cluster: PlayedCluster, meanwhile: () => Promise<void>) => Promise<void>;

/** The Cluster that is broken. It has few enough brokers to begin on the thread that small Clusters share. */
export const BROKEN = { name: "broken", brokers: 30 } as const;

const WEBHOOKS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
/** More than the operator looks at at a time. */
const WAITING_TOPICS = 40;

/** An admission webhook never answers for the Cluster's metadata, so each write hangs and is refused in the end. */
const hangingWrites: Breakage = async (venue, cluster, meanwhile) => {
  const { namespace, name } = cluster.shape;
  let isAsked = false;
  const silent = createServer((socket) => {
    isAsked = true;
    socket.on("error", () => {}).resume();
  }).listen(0, venue.host);
  await once(silent, "listening");
  const webhook = {
    name: "silent.tidemark.dev",
    admissionReviewVersions: ["v1"],
    sideEffects: "None",
    clientConfig: { url: `https://${venue.host}:${(silent.address() as AddressInfo).port}` },
    objectSelector: { matchLabels: { [CLUSTER_LABEL]: name } },
    rules: [
      {
        apiGroups: ["tidemark.dev"],
        apiVersions: ["*"],
        resources: ["metadatashards"],
        operations: ["CREATE", "UPDATE"],
      },
    ],
  };
  const before = cluster.image.topics().length;
  let applied = 0;
  const apply = () => applyTopic(venue, cluster.shape, { name: `waiting-${applied++}`, partitions: 1 });
  await call(venue, { method: "POST", path: WEBHOOKS, body: { metadata: { name }, webhooks: [webhook] } });
  try {
    await until("the API server asks the webhook", () => apply().then(() => isAsked), { stepMs: 500 });
    await forNumbers(WAITING_TOPICS, apply);
    await whenSaid(venue, { kind: "Cluster", namespace, name }, { type: "Ready", reason: "StoreUnreachable" });
    await meanwhile();
  } finally {
    await call(venue, { method: "DELETE", path: `${WEBHOOKS}/${name}` });
    silent.close();
  }
  await until("the Topics that waited are made", () => cluster.image.topics().length === before + applied);
};

/**
 * Topics ask for far more replicas than the operator has memory for. The Cluster stays broken. With three replicas
 * each, the most partitions that a Cluster may have would sometimes fit.
 */
const tooLarge: Breakage = async (venue, { shape }, meanwhile) => {
  const huge = { partitions: 99_000, replicationFactor: shape.brokers };
  await forNumbers(2, (number) => applyTopic(venue, shape, { name: `huge-${number}`, ...huge }));
  await whenSaid(
    venue,
    { ...shape, kind: "Cluster" },
    { type: "OperatorMemorySufficient", reason: "ControllerOutOfMemory" },
  );
  await meanwhile();
};

export const breakages: Readonly<Record<string, Breakage>> = {
  "all healthy": (_venue, _cluster, meanwhile) => meanwhile(),
  "one with hanging metadata writes": hangingWrites,
  "one with its controller out of memory": tooLarge,
};
