import { customResource } from "../../../harness/custom-resource.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { isPodReady, type Kube } from "../kube.ts";

export const name = "applications in another namespace, by password, token and certificate";

const CLUSTER = { namespace: "shop", name: "shop" };
const NAMESPACE = "shop-billing";
const TOPIC = `${NAMESPACE}.invoices`;
const AUDIENCE = `${CLUSTER.name}.${CLUSTER.namespace}.tidemark.internal`;
const CONFIG = "/etc/kafka/client.properties";
const PAUSE = "setInterval(() => {}, 1e6)";

/** A pod that waits, with nothing of Kafka in it but its User's Secret and a token of its service account. */
const application = (user: string, image: string): object => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { namespace: NAMESPACE, name: user },
  spec: {
    serviceAccountName: "worker",
    securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: "RuntimeDefault" } },
    containers: [
      {
        name: "app",
        image,
        command: ["node", "-e", PAUSE],
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
        volumeMounts: [{ name: "kafka", mountPath: "/etc/kafka" }],
      },
    ],
    volumes: [
      {
        name: "kafka",
        projected: {
          sources: [
            { secret: { name: `${user}-kafka` } },
            { serviceAccountToken: { path: "token", audience: AUDIENCE } },
          ],
        },
      },
    ],
  },
});

async function makeAll(kube: Kube): Promise<void> {
  for (const namespace of [CLUSTER.namespace, NAMESPACE]) await kube.makeNamespace(namespace);
  const users = ["billing", "worker", "auditor"].map((user) => ({ namespace: NAMESPACE, name: user }));
  const [billing, worker, auditor] = users;
  const both = { topics: [TOPIC], groups: [`${NAMESPACE}.*`], roles: ["Producer", "Consumer"] };
  const reading = { topics: [TOPIC], roles: ["Consumer"] };
  await kube.apply(
    customResource("Cluster", CLUSTER, {
      replicas: 1,
      security: "Open",
      storage: { ephemeral: true },
      listeners: [
        { port: 9092, authentication: { serviceAccounts: {} } },
        { name: "certified", port: 9093, tls: {}, authentication: { certificates: {} } },
      ],
      authorization: {},
      allowedNamespaces: { from: "Names", names: [NAMESPACE], access: [{ groups: ["{namespace}.*"] }] },
    }),
    customResource("Topic", { ...CLUSTER, name: "salaries" }, { clusterRef: { name: CLUSTER.name } }),
    customResource("Topic", { namespace: NAMESPACE, name: TOPIC }, { clusterRef: CLUSTER }),
    customResource("User", billing!, { clusterRef: CLUSTER, access: [both] }),
    customResource("User", worker!, {
      clusterRef: CLUSTER,
      authentication: { type: "ServiceAccount" },
      access: [reading],
    }),
    customResource("User", auditor!, {
      clusterRef: CLUSTER,
      authentication: { type: "Certificate" },
      access: [reading],
    }),
    { apiVersion: "v1", kind: "ServiceAccount", metadata: worker },
  );
  for (const user of users) await kube.condition("User", user, { type: "Ready" });
  const image = (await kube.brokerPod(CLUSTER, 0)).spec?.containers[0]?.image ?? "";
  for (const user of users) {
    await kube.apply(application(user.name, image));
    const isRunning = async (): Promise<boolean> => isPodReady(await kube.core.readNamespacedPod(user));
    await until(`the application ${user.name} runs`, isRunning, { limitMs: 60_000 });
  }
}

/** With everything that a command which failed has said: its last line is kubectl's. */
const answerOf = (asked: Promise<string>): Promise<string> =>
  asked.catch((error: unknown) => {
    if (!Error.isError(error)) return String(error);
    return Error.isError(error.cause) ? error.cause.message : error.message;
  });

/** What applications may do with what their Users give them, what not, and what remains of it. */
export async function run({ kube }: Context): Promise<string> {
  await makeAll(kube);
  const tidemarkIn = (pod: string, ...command: string[]): Promise<string> =>
    kube.kubectl(["--namespace", NAMESPACE, "exec", pod, "--", "tidemark", ...command, "--command-config", CONFIG]);
  await tidemarkIn("billing", "produce", TOPIC, "/etc/kafka/username");
  const asMember = ["consume", TOPIC, "--group", `${NAMESPACE}.app`, "--until-end"];
  for (const [pod, ...command] of [
    ["billing", ...asMember],
    ["worker", "consume", TOPIC],
    ["auditor", "consume", TOPIC],
  ] as const) {
    const read = await tidemarkIn(pod, ...command);
    if (read.trim() !== `${NAMESPACE}.billing`) throw new Error(`${pod} read ${JSON.stringify(read)}`);
  }
  const refused = [
    ["billing", "consume", "salaries"],
    ["billing", "produce", "salaries", "/etc/kafka/username"],
    ["billing", "consume", TOPIC, "--group", "others", "--until-end"],
    ["worker", "produce", TOPIC, "/etc/kafka/username"],
    ["auditor", "produce", TOPIC, "/etc/kafka/username"],
  ] as const;
  for (const [pod, ...command] of refused) {
    const answer = await answerOf(tidemarkIn(pod, ...command));
    if (!/authoriz/i.test(answer)) throw new Error(`${pod} was not refused to ${command.join(" ")}: ${answer}`);
  }
  const started = performance.now();
  await kube.kubectl(["--namespace", NAMESPACE, "delete", "user.tidemark.dev/billing", "--timeout=30s"]);
  const isOut = async (): Promise<boolean> => {
    const answer = await answerOf(tidemarkIn("billing", "topics", "list"));
    if (/credentials|authenticat/i.test(answer)) return true;
    throw new Error(answer);
  };
  await until("a deleted User's application is out", isOut, { limitMs: 60_000, stepMs: 500 });
  const outMs = performance.now() - started;
  for (const namespace of [NAMESPACE, CLUSTER.namespace]) await kube.core.deleteNamespace({ name: namespace });
  const did = "one record written, read by password, token and certificate, five requests refused";
  return `${did}; out ${(outMs / 1000).toFixed(0)} s after the User`;
}
