// Who reaches records on which port of generated Clusters. SEEDS=7 or SEEDS=1-500 selects other seeds.
import { readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import type { V1Deployment, V1NetworkPolicy, V1Pod } from "@kubernetes/client-node";
import { below, type Random } from "#base/random.ts";
import { seededRandom } from "#base/testing/seeded-random.ts";
import { sampleCount } from "#testing/sample.ts";
import { type PodOptions, podOptions } from "../../../broker/process/pod-options.ts";
import { authenticatesAllClients, type ListenerLogins } from "../../../broker/security/authentication.ts";
import { listenersOpenTo, passwordMechanismsOf } from "../../../broker/security/http-logins.ts";
import { dataOf, fieldsOf } from "../../../operator/ports/kubernetes.ts";
import { clusterObject, userObject, World } from "../../../operator/reconcilers/testing/world.ts";
import { breaches } from "../../../operator/resources/check.ts";
import { type ClusterSpec, clusterSchema } from "../../../operator/resources/cluster.ts";
import type { SecurityLevel } from "../../../operator/resources/cluster-security.ts";
import type { NetworkPeer } from "../../../operator/resources/network-peers.ts";
import type { Schema } from "../../../operator/resources/schema.ts";
import { configKeyOf } from "../../../operator/specs/broker-json.ts";
import { consoleSettingsIn } from "../../../operator/specs/console.ts";
import { root } from "../../harness/root.ts";
import { isIngressAllowed } from "./network-policy.ts";

const [FIRST_SEED = 1, LAST_SEED = FIRST_SEED] = (process.env["SEEDS"] ?? `1-${sampleCount(12)}`)
  .split("-")
  .map(Number);
const SPECS_PER_SEED = 10;
const INTERNAL_PORT = 8081;
const ANONYMOUS = "User:ANONYMOUS";
const SERVICE_ACCOUNT = "service account";
const TEAMS = ["a", "b", "stranger"];
const ISSUERS = ["https://a.example", "https://b.example"];

type Listener = NonNullable<ClusterSpec["listeners"]>[number];

function generatedSpec(random: Random): ClusterSpec {
  const oneOf = <T>(...values: T[]): T => values[below(random, values.length)]!;
  const team = (name: string) => ({ namespaceSelector: { matchLabels: { team: name } } });
  const peers = () =>
    oneOf(
      {},
      {},
      {
        networkPolicyPeers: oneOf<NetworkPeer[]>(
          [],
          [team("a")],
          [team("b")],
          [team("a"), team("b")],
          [{ namespaceSelector: {} }],
        ),
      },
    );
  const level = () => oneOf({}, {}, { security: "Open" as const }, { security: "Secure" as const });
  const oauth = (issuer = oneOf(...ISSUERS)) => ({ issuer, audience: "shop", jwksUrl: `${issuer}/keys` });
  const authentication = (): NonNullable<Listener["authentication"]> =>
    oneOf<NonNullable<Listener["authentication"]>>(
      {},
      { oauth: oauth() },
      { oauth: oauth(), mechanisms: ["OAUTHBEARER"] },
      { serviceAccounts: {} },
      { certificates: {} },
      { certificates: {}, mechanisms: ["SCRAM-SHA-512"] },
      { certificates: { mode: "Requested" } },
    );
  const listener = (_: unknown, index: number): Listener => ({
    name: `l${index}`,
    port: 9092 + index,
    ...oneOf<Partial<Listener>>(
      {},
      {},
      { type: "nodeport" },
      { type: "loadbalancer" },
      { expose: { type: "cluster-ip" } },
    ),
    ...oneOf({}, { tls: {}, authentication: authentication() }),
    ...level(),
    ...peers(),
  });
  const rarely = <T>(value: T) => oneOf<Partial<T>>({}, {}, {}, value);
  return {
    replicas: 1,
    storage: { size: "1Gi" },
    ...level(),
    ...rarely({ authorization: oneOf({}, { mode: "Report" as const }, { superUsers: [ANONYMOUS] }) }),
    listeners: Array.from({ length: 1 + below(random, 3) }, listener),
    http: { ...level(), ...oneOf({}, { tls: {} }), ...rarely({ records: false }), ...rarely(peers()) },
    console: { ...oneOf({}, { anonymous: "ReadOnly" as const }), ...rarely({ listener: "l0" }), ...rarely(peers()) },
  };
}

/** What a client presents: a password or a token's issuer, and a certificate of the Cluster's CA. */
interface Client {
  readonly login: string | null;
  readonly hasCertificate: boolean;
}

const CLIENTS: readonly Client[] = [null, "password", SERVICE_ACCOUNT, ...ISSUERS].flatMap((login) =>
  [false, true].map((hasCertificate) => ({ login, hasCertificate })),
);

/** As whom these listeners admit the client; null if they reject it. */
function identityAt(all: readonly ListenerLogins[], { login, hasCertificate }: Client): string | null {
  const open = listenersOpenTo(all, hasCertificate ? { subject: "CN=app", isTrustedBy: () => true } : null);
  if (login === "password") return passwordMechanismsOf(open).length > 0 ? login : null;
  if (login !== null)
    return open.some(({ issuers }) => issuers.some(({ issuer }) => (issuer ?? SERVICE_ACCOUNT) === login))
      ? login
      : null;
  return hasCertificate && open.some((one) => one.certificates && one.mechanisms.length === 0) ? "certificate" : null;
}

function identityAtListener(logins: ListenerLogins | null, client: Client): string | null {
  if (client.login === null && !client.hasCertificate) return authenticatesAllClients(logins) ? null : "anonymous";
  return identityAt(logins === null ? [] : [logins], client);
}

function identityAtApi({ listeners, api }: PodOptions, client: Client): string | null {
  if (api === null || (client.hasCertificate && !api.hasTls)) return null;
  const mustLogIn = api.mustLogIn || listeners.every(({ logins }) => authenticatesAllClients(logins));
  if (client.login === null && !client.hasCertificate) return mustLogIn ? null : "anonymous";
  return identityAt(
    listeners.flatMap(({ logins }) => logins ?? []),
    client,
  );
}

interface Port {
  readonly name: "listener" | "http" | "console";
  readonly port: number;
  readonly labels: Readonly<Record<string, string>>;
  identityOf(client: Client): string | null;
}

function brokerOptionsIn({ kubernetes }: World): PodOptions {
  const hash = kubernetes.see("Pod", "shop-broker-0")?.metadata.annotations?.["tidemark.dev/config-hash"] ?? "";
  const json = dataOf(kubernetes.see("ConfigMap", "shop-config"))[configKeyOf(hash)] ?? "";
  const env = { POD_NAME: "shop-broker-0", POD_NAMESPACE: "apps", POD_IP: "10.0.0.1", NODE_IP: "10.1.0.1" };
  return podOptions(json, env, "broker.json");
}

const portsOfPod = (
  spec: { containers?: readonly { ports?: readonly { containerPort: number }[] }[] } | undefined,
): number[] => (spec?.containers ?? []).flatMap(({ ports = [] }) => ports.map(({ containerPort }) => containerPort));

/** Every port of the Cluster's pods but the internal one, which requires the token. */
function portsIn(world: World, { hasConsole = true } = {}): Port[] {
  const broker = world.kubernetes.see("Pod", "shop-broker-0")!;
  const labels = broker.metadata.labels ?? {};
  const options = brokerOptionsIn(world);
  const ports = options.listeners.map(
    ({ port, logins }): Port => ({
      name: "listener",
      port,
      labels,
      identityOf: (one) => identityAtListener(logins, one),
    }),
  );
  ports.push({ name: "http", port: options.api!.port, labels, identityOf: (one) => identityAtApi(options, one) });
  const declared = [portsOfPod(fieldsOf<V1Pod>(broker).spec)];
  for (const deployment of hasConsole ? world.kubernetes.all("Deployment") : []) {
    const { template } = fieldsOf<V1Deployment>(deployment).spec!;
    const { port, bootstrap } = consoleSettingsIn(deployment)!;
    // The console passes its user's credentials on to one listener, and has no client certificate.
    const listener = ports.find((one) => bootstrap.endsWith(`:${one.port}`))!;
    const identityOf = (client: Client) => (client.hasCertificate ? null : listener.identityOf(client));
    ports.push({ name: "console", port, labels: template.metadata?.labels ?? {}, identityOf });
    declared.push(portsOfPod(template.spec));
  }
  expect(new Set(declared.flat())).toEqual(new Set([INTERNAL_PORT, ...ports.map(({ port }) => port)]));
  return ports;
}

function reaches({ kubernetes }: World, team: string, { port, labels }: Pick<Port, "port" | "labels">): boolean {
  const policies = JSON.stringify(kubernetes.all("NetworkPolicy")).replaceAll('"from":', '"_from":');
  const source = { namespace: team, labels: {}, namespaceLabels: { team } };
  const target = { namespace: "apps", labels, namespaceLabels: {} };
  return isIngressAllowed(JSON.parse(policies) as V1NetworkPolicy[], { source, target, port });
}

/** The ways to records that the Kafka listeners deny to the same peer with the same credentials. */
function bypassesIn(world: World, spec: ClusterSpec): string[] {
  const ports = portsIn(world);
  const isExplicit = ({ name }: Port): boolean =>
    name !== "listener" &&
    (spec[name]?.networkPolicyPeers !== undefined || (name === "http" && spec.http?.records === false));
  const { authorization } = brokerOptionsIn(world);
  const isEnforced = authorization?.mode === "Enforce" && !authorization.superUsers.includes(ANONYMOUS);
  return TEAMS.flatMap((team) => {
    const reached = ports.filter((port) => !isExplicit(port) && reaches(world, team, port));
    const listeners = reached.filter(({ name }) => name === "listener");
    return CLIENTS.flatMap((client) => {
      const fewer = CLIENTS.filter(
        (one) => (one.login === null || one.login === client.login) && (!one.hasCertificate || client.hasCertificate),
      );
      const allowed = new Set(listeners.flatMap((port) => fewer.map((one) => port.identityOf(one))));
      if (allowed.has("anonymous") && !isEnforced) return [];
      const bypasses = reached.filter(
        (port) => port.identityOf(client) !== null && !allowed.has(port.identityOf(client)),
      );
      return bypasses.map(({ name }) => `${team} reaches ${name} with ${JSON.stringify(client)}`);
    });
  });
}

/** The ports that admit anonymous clients without the spec saying so. A default of Open excuses only internal ones. */
function silentlyOpenIn(world: World, spec: ClusterSpec): number[] {
  const isMeantOpen = ({ security = spec.security, authentication, type, expose }: Listener): boolean => {
    const isInternal = type === undefined && expose === undefined;
    const level = security ?? (isInternal ? world.settings.security : "Secure");
    return level === "Open" || authentication?.certificates?.mode === "Requested";
  };
  const open = portsIn(world).filter((port) => port.identityOf({ login: null, hasCertificate: false }) !== null);
  const isMeant = ({ name, port }: Port): boolean =>
    (spec.listeners ?? []).some((one) => isMeantOpen(one) && (name !== "listener" || one.port === port));
  return open.filter((port) => !isMeant(port)).map(({ port }) => port);
}

/** A peer that every listener admits must not lose another port, and no peer may reach the internal one. */
function wrongSourcesIn(world: World, spec: ClusterSpec): string[] {
  const ports = portsIn(world);
  return TEAMS.filter((team) => {
    const lost = ports.filter((port) => !reaches(world, team, port)).map(({ name }) => name);
    const isMeant = lost.includes("listener") || lost.every((name) => spec[name as "http"]?.networkPolicyPeers);
    return !isMeant || reaches(world, team, { port: INTERNAL_PORT, labels: ports[0]!.labels });
  });
}

/** Who reaches which port of the broker, and as whom. */
const accessIn = (world: World): string[] =>
  portsIn(world, { hasConsole: false }).flatMap((port) =>
    TEAMS.filter((team) => reaches(world, team, port)).flatMap((team) =>
      CLIENTS.filter((client) => port.identityOf(client) !== null).map((client) =>
        JSON.stringify([team, port.port, client]),
      ),
    ),
  );

async function started(spec: ClusterSpec, level: SecurityLevel = "Secure"): Promise<World> {
  const world = new World();
  world.settings.security = level;
  await world.start(spec);
  return world;
}

const isValid = (spec: ClusterSpec): boolean =>
  breaches(clusterSchema as unknown as Schema, clusterObject(spec)).length === 0;

function validSpec(random: Random): ClusterSpec {
  const spec = generatedSpec(random);
  return isValid(spec) ? spec : validSpec(random);
}

const seeds = Array.from({ length: LAST_SEED - FIRST_SEED + 1 }, (_, index) => FIRST_SEED + index);

test.each(seeds)("no port yields records with fewer credentials than the listeners require: seed %i", async (seed) => {
  const random = seededRandom(seed);
  for (let count = 0; count < SPECS_PER_SEED; count++) {
    const spec = validSpec(random);
    const world = await started(spec, count % 3 === 0 ? "Open" : "Secure");
    const isHeld = world.condition("Ready")?.reason === "AuthenticationRequired";
    const faults = isHeld
      ? [...world.kubernetes.all("Pod"), ...world.kubernetes.all("Service")]
      : [...bypassesIn(world, spec), ...silentlyOpenIn(world, spec), ...wrongSourcesIn(world, spec)];
    expect({ spec, faults }).toEqual({ spec, faults: [] });
  }
});

test.each(seeds)("a roll gives no access that neither the old nor the new spec gives: seed %i", async (seed) => {
  const random = seededRandom(seed);
  for (let count = 0; count < SPECS_PER_SEED / 2; count++) {
    // An explicit Open permits the removal of protections.
    const specs = [validSpec(random), { ...validSpec(random), security: "Open" as const }] as const;
    if (!isValid(specs[1])) continue;
    const [world, finished] = [await started(specs[0]), await started(specs[1])];
    const allowed = new Set([...accessIn(world), ...accessIn(finished)]);
    world.kubernetes.failures.set("delete Pod", { kind: "refused", status: 403, message: "forbidden" });
    world.replaceSpec(specs[1]);
    await world.pass();
    expect({ specs, gained: accessIn(world).filter((one) => !allowed.has(one)) }).toEqual({ specs, gained: [] });
  }
});

test("SECURITY.md lists every Service and Secret of a Cluster", async () => {
  const world = await started({
    replicas: 1,
    listeners: [
      { port: 9092 },
      { name: "mtls", port: 9093, type: "loadbalancer", authentication: { certificates: {} } },
    ],
    http: {},
    console: {},
    mirror: { source: { bootstrapServers: ["source:9092"] } },
  });
  world.kubernetes.put(userObject());
  await world.pass();
  const page = readFileSync(path.join(root, "SECURITY.md"), "utf8");
  const names = [...world.kubernetes.all("Service"), ...world.kubernetes.all("Secret")].map(({ metadata }) =>
    metadata.name.replace("shop", "NAME").replace("mtls", "LISTENER").replace("-0", "-N").replace("billing", "USER"),
  );
  expect(names).toEqual(expect.arrayContaining(["NAME-mirror", "NAME-client-authority", "USER-kafka"]));
  expect(names.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});
