import { withCertManager } from "../cluster/cert-manager.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import { type Context, figuresOf } from "../context.ts";
import { OwnAuthority } from "../own-authority.ts";
import { clientOf, shownBy, writing } from "../secured-client.ts";

export const name = "TLS for a living cluster, and certificates of every source renewed under load";
export { installCertManager as download } from "../cluster/cert-manager.ts";

const GIVEN = "given-certificate";
const ISSUER = "corp";
const BROKERS = [0, 1, 2];
const plain = { name: "internal", port: 9092 };
/** What clients write to over TLS. */
const TOPIC = "renewals";

interface Listener {
  readonly name: string;
  readonly port: number;
  readonly tls: object;
}

const own: Listener = { name: "own", port: 9101, tls: {} };
const given: Listener = { name: "given", port: 9102, tls: { secretName: GIVEN } };
const issued: Listener = { name: "issued", port: 9103, tls: { issuerRef: { name: ISSUER } } };

/** An issuer of cert-manager that signs by an authority which it has made itself. */
const issuers = (namespace: string): readonly object[] => {
  const object = (kind: string, called: string, spec: object): object => ({
    apiVersion: "cert-manager.io/v1",
    kind,
    metadata: { namespace, name: called },
    spec,
  });
  const itself = { name: "self", kind: "Issuer" };
  return [
    object("Issuer", "self", { selfSigned: {} }),
    object("Certificate", ISSUER, { isCA: true, commonName: ISSUER, secretName: `${ISSUER}-ca`, issuerRef: itself }),
    object("Issuer", ISSUER, { ca: { secretName: `${ISSUER}-ca` } }),
  ];
};

interface Certificate {
  readonly metadata: { readonly name: string };
  readonly status?: { readonly conditions?: readonly { readonly type: string }[] };
}

/** Makes cert-manager reissue a certificate, as `cmctl renew` does. */
async function renewIssued({ kube, cluster }: Context): Promise<void> {
  const where = ["--namespace", cluster.namespace];
  const labels = `--selector=tidemark.dev/cluster=${cluster.name}`;
  const found = await kube.kubectl([...where, "get", "certificates.cert-manager.io", labels, "--output=json"]);
  const [certificate] = (JSON.parse(found) as { items: Certificate[] }).items;
  if (certificate === undefined) throw new Error("the operator has made no Certificate");
  const others = (certificate.status?.conditions ?? []).filter(({ type }) => type !== "Issuing");
  const issuing = { type: "Issuing", status: "True", reason: "ManuallyTriggered", message: "asked for by a person" };
  const conditions = [...others, { ...issuing, lastTransitionTime: new Date().toISOString() }];
  const patch = `--patch=${JSON.stringify({ status: { conditions } })}`;
  const reference = `certificates.cert-manager.io/${certificate.metadata.name}`;
  await kube.kubectl([...where, "patch", reference, "--subresource=status", "--type=merge", patch]);
}

/** Every broker shows another certificate at this listener after `renew`, while clients come and write. */
async function renewed(context: Context, listener: Listener, renew: () => Promise<void>): Promise<string> {
  const { kube, cluster } = context;
  const hosts = BROKERS.map((id) => `${cluster.name}-broker-${id}.${cluster.name}-brokers.${cluster.namespace}.svc`);
  const trust = await kube.core.readNamespacedConfigMap({ namespace: cluster.namespace, name: `${cluster.name}-ca` });
  const ca = trust.data?.["ca.crt"] ?? "";
  const serials = (): Promise<string[]> =>
    Promise.all(
      hosts.map((host) =>
        shownBy({ host, port: listener.port, ca }, (socket) => socket.getPeerX509Certificate()?.serialNumber ?? ""),
      ),
    );
  const before = await serials();
  const isEverywhere = async (): Promise<boolean> =>
    (await serials()).every((serial, at) => serial !== "" && serial !== before[at]);
  let renewedMs = 0;
  const written = await writing(clientOf(`${hosts[0]}:${listener.port}`, { ssl: { ca } }), TOPIC, async () => {
    const startedMs = performance.now();
    await renew();
    await until(`every broker shows a new certificate at ${listener.name}`, isEverywhere, { stepMs: 250 });
    renewedMs = performance.now() - startedMs;
  });
  return `${listener.name} after ${(renewedMs / 1000).toFixed(1)} s, ${written} records meanwhile`;
}

export async function run(context: Context): Promise<string> {
  const { kube, cluster } = context;
  const { namespace } = cluster;
  const setListeners = async (wanted: readonly object[]): Promise<void> => {
    await context.patch(`cluster/${cluster.name}`, namespace, { spec: { listeners: wanted } });
    await kube.condition("Cluster", cluster, { type: "Reconciled", limitMs: 180_000 });
  };
  const authority = new OwnAuthority([`*.${cluster.name}-brokers.${namespace}.svc`, `${cluster.name}-bootstrap`]);
  const giveSecret = async (): Promise<void> => {
    const metadata = { namespace, name: GIVEN };
    await kube.apply({
      apiVersion: "v1",
      kind: "Secret",
      type: "kubernetes.io/tls",
      metadata,
      stringData: await authority.sign(),
    });
  };
  const podsNow = async (): Promise<string> =>
    (await kube.brokerPods(cluster)).map(({ metadata }) => metadata?.uid ?? "").join();
  const renewOwn = (): Promise<void> =>
    setListeners([plain, { ...own, tls: { hosts: ["renewed.example.org"] } }, given, issued]);
  try {
    await authority.begin();
    await giveSecret();
    return await withCertManager(kube, async () => {
      await kube.apply(...issuers(namespace));
      const outcome = await context.underLoad(async (topic) => {
        // Clients without TLS go on through the roll that brings the listeners with it.
        await setListeners([plain, own, given, issued]);
        await kube.condition("Cluster", cluster, { type: "CertificatesValid", limitMs: 60_000 });
        await context.whole(topic);
        const pods = await podsNow();
        await context.makeTopic(TOPIC);
        const told = [
          await renewed(context, own, renewOwn),
          await renewed(context, given, giveSecret),
          await renewed(context, issued, () => renewIssued(context)),
        ];
        if ((await podsNow()) !== pods) throw new Error("brokers were restarted for a new certificate");
        return `renewed: ${told.join("; ")}`;
      });
      return `${outcome.told}; ${figuresOf(outcome)}`;
    });
  } finally {
    authority.remove();
    await setListeners([plain]);
  }
}
