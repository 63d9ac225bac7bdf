import { setTimeout as sleep } from "node:timers/promises";
import { customResource } from "../../../harness/custom-resource.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { OwnAuthority } from "../own-authority.ts";
import { clientOf, type Settings, shownBy } from "../secured-client.ts";
import { PACE_MS, servingTopic } from "../serving-application.ts";

export const name = "the documented steps secure a live cluster and replace its CAs without a client error";

const CLUSTER = { namespace: "secured-live", name: "orders" };
const { namespace } = CLUSTER;
const TOPIC = "orders";
const DOMAIN = `${CLUSTER.name}-brokers.${namespace}.svc`;
const HOSTS = [0, 1, 2].map((broker) => `${CLUSTER.name}-broker-${broker}.${DOMAIN}`);
const PORTS = { old: 9092, secure: 9093, mutual: 9094 };

/** A key pair and its CA, as in a Secret. */
interface Files {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

interface Client {
  readonly port: number;
  readonly settings: Settings;
}

const bootstrapAt = (port: number): string => HOSTS.map((host) => `${host}:${port}`).join();

async function fromNewAuthority(): Promise<Files> {
  const authority = new OwnAuthority([`*.${DOMAIN}`, `${CLUSTER.name}-bootstrap.${namespace}.svc`]);
  try {
    await authority.begin();
    const { "ca.crt": ca = "", "tls.crt": cert = "", "tls.key": key = "" } = await authority.sign();
    return { ca, cert, key };
  } finally {
    authority.remove();
  }
}

const serving = ({ port, settings }: Client, act: () => Promise<void>): Promise<number> =>
  servingTopic({ brokers: bootstrapAt(port).split(","), settings, topic: TOPIC }, act);

async function isRejected({ port, settings }: Client): Promise<boolean> {
  const admin = clientOf(bootstrapAt(port), settings).admin();
  try {
    await admin.connect();
    return false;
  } catch {
    return true;
  } finally {
    await admin.disconnect();
  }
}

const resource = (kind: string, called: string, spec: object): object =>
  customResource(kind, { namespace, name: called }, spec);

async function reconcile({ kube }: Context, spec: object): Promise<void> {
  await kube.apply(resource("Cluster", CLUSTER.name, { replicas: 3, storage: { size: "1Gi" }, ...spec }));
  await kube.condition("Cluster", CLUSTER, { type: "Reconciled", limitMs: 180_000 });
}

const secureListeners = (authorities: string): object[] => [
  { name: "secure", port: PORTS.secure, tls: { secretName: "corp" } },
  {
    name: "mutual",
    port: PORTS.mutual,
    tls: { secretName: "corp" },
    authentication: { certificates: { authorities } },
  },
];

const giveCertificate = ({ kube }: Context, { ca, cert, key }: Files): Promise<void> =>
  kube.apply({
    apiVersion: "v1",
    kind: "Secret",
    type: "kubernetes.io/tls",
    metadata: { namespace, name: "corp" },
    stringData: { "ca.crt": ca, "tls.crt": cert, "tls.key": key },
  });

/** The application as it starts with the present Secret of its User. */
async function application({ kube }: Context): Promise<Client & { readonly ca: string }> {
  const { data = {} } = await kube.core.readNamespacedSecret({ namespace, name: "app-kafka" });
  const read = (key: string): string => Buffer.from(data[key] ?? "", "base64").toString();
  const sasl = { mechanism: "scram-sha-256", username: read("username"), password: read("password") } as const;
  const ca = read("ca.crt");
  return { ca, port: Number(read("bootstrap.servers").split(":").at(-1)), settings: { ssl: { ca }, sasl } };
}

async function createUsers({ kube }: Context): Promise<void> {
  const access = [{ topics: [TOPIC], groups: ["app-*"], roles: ["Producer", "Consumer"] }];
  const common = { clusterRef: { name: CLUSTER.name }, access };
  const ofCertificate = { ...common, username: "CN=kafka", authentication: { type: "None" } };
  await kube.apply(resource("User", "app", common), resource("User", "mutual", ofCertificate));
  for (const user of ["app", "mutual"]) await kube.condition("User", { namespace, name: user }, { type: "Ready" });
}

/** docs/how-to/tls.md, "Replacing your CA". Retries would hide a failed handshake, so a second client never retries. */
async function replaceServerAuthority(context: Context, { old, next }: { old: Files; next: Files }): Promise<number> {
  const during = async (act: () => Promise<void>): Promise<number> => {
    const client = await application(context);
    let isOver = false;
    const handshake = async (): Promise<void> => {
      while (!isOver) {
        await Promise.all(HOSTS.map((host) => shownBy({ host, port: client.port, ca: client.ca }, () => true)));
        await sleep(PACE_MS);
      }
    };
    return serving(client, async () => {
      await Promise.all([handshake(), act().finally(() => (isOver = true))]);
    });
  };
  const hasBoth = async (): Promise<boolean> => {
    const { ca } = await application(context);
    return [old, next].every((one) => ca.includes(one.ca.trim()));
  };
  const isPresented = async (): Promise<boolean> => {
    await Promise.all(HOSTS.map((host) => shownBy({ host, port: PORTS.secure, ca: next.ca }, () => true)));
    return true;
  };
  const before = await during(async () => {
    await giveCertificate(context, { ...old, ca: old.ca + next.ca });
    await until("the User's Secret has both CAs", hasBoth, { limitMs: 90_000, stepMs: 500 });
  });
  const after = await during(async () => {
    await giveCertificate(context, { ...next, ca: old.ca + next.ca });
    await until("every broker presents the new certificate", isPresented, { limitMs: 90_000, stepMs: 500 });
    await giveCertificate(context, next);
  });
  return before + after;
}

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  const [old, next] = [await fromNewAuthority(), await fromNewAuthority()];
  const anonymous: Client = { port: PORTS.old, settings: {} };
  const mutual = ({ cert, key }: Files): Client => ({
    port: PORTS.mutual,
    settings: { ssl: { ca: old.ca + next.ca, cert, key } },
  });
  const counts: number[] = [];
  const serve = async (client: Client, act: () => Promise<void>): Promise<void> =>
    void counts.push(await serving(client, act));
  await kube.makeNamespace(namespace);
  try {
    await reconcile(context, { security: "Open" });
    await context.makeTopic(TOPIC, CLUSTER);
    await giveCertificate(context, old);
    // docs/how-to/security.md, "Securing a live cluster", steps 1 and 2.
    await serve(anonymous, async () => {
      const listeners = [{ name: "internal", port: PORTS.old, security: "Open" }, ...secureListeners(old.ca)];
      await reconcile(context, { security: "Secure", authorization: { mode: "Report" }, listeners });
      await kube.condition("Cluster", CLUSTER, { type: "Secured", status: "False", reason: "Open" });
      await createUsers(context);
    });
    // Step 4. The same roll adds the new CA of client certificates.
    await serve(await application(context), () =>
      serve(mutual(old), () =>
        reconcile(context, { security: "Secure", listeners: secureListeners(old.ca + next.ca) }),
      ),
    );
    await kube.condition("Cluster", CLUSTER, { type: "Secured" });
    if (!(await isRejected(anonymous))) throw new Error("the old listener still serves");
    counts.push(await replaceServerAuthority(context, { old, next }));
    await serve(mutual(next), () => reconcile(context, { security: "Secure", listeners: secureListeners(next.ca) }));
    if (!(await isRejected(mutual(old)))) throw new Error("a certificate from the removed CA is still accepted");
    const records = counts.reduce((sum, count) => sum + count, 0);
    return `secured in two rolls, CAs of brokers and clients replaced; ${records} records, no client error`;
  } finally {
    await kube.core.deleteNamespace({ name: namespace });
  }
}
