import { SeededRandom } from "../../harness/random.ts";

/** The Cluster's namespace. Its Topics and its clients are the administrator's. */
export const HOME = "apps";
export const TENANTS: readonly string[] = ["red", "blue", "green"];
export const USERS: readonly string[] = ["app", "job"];
/** Few names, so that namespaces compete for them and reuse them. */
export const TOPICS: readonly string[] = ["red.a", "red.b", "red.x.a", "blue.a", "blue.b", "green.a", "orders"];

/** What the Cluster says about one tenant. */
export interface Terms {
  readonly topicPrefixes?: readonly string[];
  readonly maxPartitions?: number;
  readonly replicationFactor?: { readonly min?: number; readonly max?: number };
  readonly maxRetentionMs?: number;
  /** A topic that `access` lets the tenant read and write. */
  readonly access?: string;
  /** A topic that `adoption` lets the tenant adopt. */
  readonly adoption?: string;
}

/** What is omitted has the cluster's default. */
export interface TopicValues {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly retentionMs?: number;
}

export interface TopicManifest extends TopicValues {
  readonly sharedWith?: { readonly read?: readonly string[]; readonly write?: readonly string[] };
  readonly isRetained?: true;
}

export interface Permission {
  /** A name, or a prefix that ends with `*`. */
  readonly topics: string;
  readonly allow: "Read" | "Write" | "All";
}

/** A request of the Kafka API. */
export interface ClientRequest extends TopicValues {
  readonly namespace: string;
  readonly user: string;
  readonly action: "create" | "grow" | "configure" | "delete";
  readonly topic: string;
}

export const LAGGING_KINDS = ["Cluster", "Topic", "User"] as const;

/** Null removes the tenant from the Cluster, or deletes the resource. */
export type Edit =
  | { readonly kind: "tenant"; readonly namespace: string; readonly terms: Terms | null }
  | { readonly kind: "topic"; readonly namespace: string; readonly name: string; readonly spec: TopicManifest | null }
  | {
      readonly kind: "user";
      readonly namespace: string;
      readonly name: string;
      readonly permissions: readonly Permission[] | null;
    };

export type Event =
  | Edit
  /** Clients send these at the same time, and the next event does not wait for the responses. */
  | { readonly kind: "requests"; readonly requests: readonly ClientRequest[] }
  | { readonly kind: "restartOperator" }
  /** Each of these three faults lasts until the next `settle`. `call` is a key of `FakeKubernetes.failures`. */
  | { readonly kind: "outage"; readonly call: string }
  | { readonly kind: "lag"; readonly of: (typeof LAGGING_KINDS)[number] }
  /** The broker that authorizes the clients receives no metadata. */
  | { readonly kind: "staleBroker" }
  | { readonly kind: "wait"; readonly ms: number }
  /** Ends the faults, and waits until all edits are applied. */
  | { readonly kind: "settle" };

export interface TenantScenario {
  readonly kind: "tenants";
  /** How long the metadata store takes for a write. */
  readonly commitMs: number;
  readonly events: readonly Event[];
}

const DAY_MS = 86_400_000;

const topicsOf = (namespace: string): string[] => TOPICS.filter((name) => name.startsWith(`${namespace}.`));

/** A tenant mostly uses its own names. */
const topicFor = (random: SeededRandom, namespace: string): string =>
  random.pick(namespace !== HOME && random.chance(0.75) ? topicsOf(namespace) : TOPICS);

const namespaceOf = (random: SeededRandom): string => random.pick([...TENANTS, "red", "red", "blue", HOME]);

function termsOf(random: SeededRandom, namespace: string): Terms {
  const own = `${namespace}.`;
  const prefixes = [[own], [own], [own, "red."], [own, "red.x."], [own, "orders"], [`${own}a`], ["*"]];
  return {
    ...(random.chance(0.6) && { topicPrefixes: random.pick(prefixes) }),
    ...(random.chance(0.8) && { maxPartitions: random.between(2, 8) }),
    ...(random.chance(0.3) && { replicationFactor: random.pick([{ min: 2 }, { max: 2 }]) }),
    ...(random.chance(0.3) && { maxRetentionMs: random.pick([2, 10]) * DAY_MS }),
    ...(random.chance(0.2) && { access: random.pick(TOPICS) }),
    ...(random.chance(0.2) && { adoption: random.pick(TOPICS) }),
  };
}

const valuesOf = (random: SeededRandom): TopicValues => ({
  ...(random.chance(0.8) && { partitions: random.between(1, 5) }),
  ...(random.chance(0.4) && { replicationFactor: random.between(1, 3) }),
  ...(random.chance(0.5) && { retentionMs: random.pick([DAY_MS, DAY_MS, 5 * DAY_MS, -1]) }),
});

function topicEditOf(random: SeededRandom, namespace: string): Edit {
  const others = (): string[] => TENANTS.filter((other) => other !== namespace && random.chance(0.5));
  const [read, write] = [others(), others()];
  const spec: TopicManifest = {
    ...valuesOf(random),
    ...(random.chance(0.6) && { sharedWith: { ...(read.length > 0 && { read }), ...(write.length > 0 && { write }) } }),
    ...(random.chance(0.3) && { isRetained: true }),
  };
  return { kind: "topic", namespace, name: topicFor(random, namespace), spec: random.chance(0.8) ? spec : null };
}

function permissionsOf(random: SeededRandom, namespace: string): Permission[] {
  const patterns = [...TOPICS, `${namespace}.*`, "red.*", "red.x.*", "red*", "*"];
  return patterns.flatMap((topics) =>
    random.chance(0.5) ? { topics, allow: random.pick(["Read", "Read", "Write", "All"] as const) } : [],
  );
}

function requestsOf(random: SeededRandom): Event {
  const tenant = random.pick(TENANTS);
  const requests = Array.from({ length: random.between(1, 6) }, (): ClientRequest => {
    const namespace = random.chance(0.6) ? tenant : namespaceOf(random);
    const action = random.pick(["create", "create", "create", "grow", "grow", "configure", "delete"] as const);
    return { namespace, user: random.pick(USERS), action, topic: topicFor(random, namespace), ...valuesOf(random) };
  });
  return { kind: "requests", requests };
}

/** One tenant adds partitions under each of its names. Each request alone often fits its limit. */
function burstOf(random: SeededRandom, namespace: string): Event {
  const requests = topicsOf(namespace).flatMap((topic): ClientRequest[] => {
    const request = { namespace, user: "app", topic, retentionMs: DAY_MS };
    return [
      { ...request, action: "create", partitions: random.between(1, 3) },
      { ...request, action: "grow", partitions: random.between(1, 4) },
    ];
  });
  return { kind: "requests", requests };
}

/** The administrator deletes a topic, and another client takes its name at once. */
function reuseOf(random: SeededRandom): Event {
  const request = { user: "app", topic: random.pick(TOPICS) };
  const namespace = random.pick([HOME, HOME, ...TENANTS]);
  const requests: ClientRequest[] = [
    { ...request, namespace: HOME, action: "delete" },
    { ...request, namespace, action: "create" },
  ];
  return { kind: "requests", requests };
}

function eventOf(random: SeededRandom): Event {
  const namespace = random.pick(TENANTS);
  const permissions = random.chance(0.85) ? permissionsOf(random, namespace) : null;
  const fault = random.pick<Event>([
    { kind: "outage", call: random.pick(["get", "status", "apply"]) },
    { kind: "lag", of: random.pick(LAGGING_KINDS) },
    { kind: "staleBroker" },
    { kind: "restartOperator" },
    { kind: "restartOperator" },
  ]);
  return random.pick<() => Event>([
    () => ({ kind: "tenant", namespace, terms: random.chance(0.85) ? termsOf(random, namespace) : null }),
    () => ({ kind: "user", namespace, name: random.pick(USERS), permissions }),
    () => topicEditOf(random, namespaceOf(random)),
    () => topicEditOf(random, namespaceOf(random)),
    () => requestsOf(random),
    () => requestsOf(random),
    () => burstOf(random, namespace),
    () => reuseOf(random),
    () => fault,
  ])();
}

/** Events without a pause between them happen at the same time. */
function pauseOf(random: SeededRandom): Event[] {
  if (random.chance(0.4)) return [];
  return [random.chance(0.3) ? { kind: "settle" } : { kind: "wait", ms: random.pick([0, 10, 500]) }];
}

export function tenantScenarioOf(seed: number): TenantScenario {
  const random = new SeededRandom(seed, "tenants");
  const onboarding = TENANTS.flatMap((namespace): Event[] => [
    { kind: "user", namespace, name: "app", permissions: [{ topics: `${namespace}.*`, allow: "All" }] },
    { kind: "user", namespace, name: "job", permissions: permissionsOf(random, namespace) },
    topicEditOf(random, namespace),
    ...(random.chance(0.85) ? [{ kind: "tenant", namespace, terms: termsOf(random, namespace) } as const] : []),
  ]);
  const events = Array.from({ length: random.between(15, 40) }, () => [eventOf(random), ...pauseOf(random)]).flat();
  return { kind: "tenants", commitMs: random.pick([0, 20]), events: [...onboarding, { kind: "settle" }, ...events] };
}

/** The scenarios that lack one event, one request, or the store's delay. */
export function tenantSimplificationsOf(scenario: TenantScenario): TenantScenario[] {
  const { events } = scenario;
  const withFewerRequests = events.flatMap((event, at) =>
    event.kind === "requests" && event.requests.length > 1
      ? event.requests.map((_, index) => events.with(at, { ...event, requests: event.requests.toSpliced(index, 1) }))
      : [],
  );
  const simpler = [...events.map((_, at) => events.toSpliced(at, 1)).reverse(), ...withFewerRequests];
  return [
    ...simpler.map((fewer) => ({ ...scenario, events: fewer })),
    ...(scenario.commitMs > 0 ? [{ ...scenario, commitMs: 0 }] : []),
  ];
}
