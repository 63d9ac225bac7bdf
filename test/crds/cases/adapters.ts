import { isDeepStrictEqual } from "node:util";
import { nodeClock } from "#adapters/node-clock.ts";
import { nodeRandom } from "#adapters/node-random.ts";
import { silent } from "#base/logging.ts";
import { Jwt } from "../../../broker/security/oauth/jwt.ts";
import { TokenIssuer } from "../../../broker/security/oauth/token-issuer.ts";
import { type State, stateOf } from "../../../controller/machine/state.ts";
import type { StoreWrite } from "../../../controller/store/metadata-store.ts";
import { ApiClient } from "../../../operator/adapters/kubernetes/api-client.ts";
import { ApiLease } from "../../../operator/adapters/kubernetes/api-lease.ts";
import { KubernetesObjects } from "../../../operator/adapters/kubernetes/objects.ts";
import { ApiShardObjects } from "../../../operator/adapters/kubernetes/api-shard-objects.ts";
import { ShardStore } from "../../../operator/adapters/kubernetes/shard-store.ts";
import {
  after,
  brokerLost,
  takeoverOf,
  commitOf,
  comparable,
  topicCreated,
} from "../../../operator/adapters/kubernetes/testing/commits.ts";
import { NamespaceSelections } from "../../../operator/reconcilers/namespace-selections.ts";
import { clusterObject } from "../../../operator/reconcilers/testing/world.ts";
import { clusterIn } from "../../../operator/specs/custom-resources.ts";
import { until } from "../../harness/kubernetes/shell.ts";
import type { ApiServer } from "../../harness/kubernetes/api-server.ts";
import { faultOf } from "../judge.ts";
import type { Behaviour } from "./behaviour.ts";

const namespace = "default";

const differs = (what: string, found: unknown, wanted: unknown): string | null =>
  isDeepStrictEqual(found, wanted) ? null : `${what} is ${JSON.stringify(found)}, not ${JSON.stringify(wanted)}`;

/** Runs `use` with a client of the operator's own. */
async function withClient<T>(server: ApiServer, use: (client: ApiClient) => Promise<T>): Promise<T> {
  const client = new ApiClient(server.kubeConfig());
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

/** One controller's hands on the shards of a cluster. */
class Writer {
  readonly objects: ApiShardObjects;
  readonly store: ShardStore;
  readonly #name: string;
  state: State;

  private constructor(at: { objects: ApiShardObjects; store: ShardStore; name: string; state: State }) {
    this.objects = at.objects;
    this.store = at.store;
    this.#name = at.name;
    this.state = at.state;
  }

  static async load(client: ApiClient, cluster: string, name: string): Promise<Writer> {
    const objects = new ApiShardObjects(client, { namespace, cluster });
    const labels = { "tidemark.dev/cluster": cluster };
    const store = new ShardStore({ objects, clock: nodeClock, logger: silent }, { cluster, labels });
    const { state, version } = await store.load();
    return new Writer({ objects, store, name, state: stateOf(state, version, {}) });
  }

  takeOver = (): Promise<void> => this.#send(takeoverOf(this.state, this.#name));
  commit = (changes: StoreWrite["changes"]): Promise<void> => this.#send(commitOf(this.state, this.#name, changes));

  /** Asks again as the operator does: on a busy machine one of many objects may answer too late. */
  async owned(owner: object | null, triesLeft = 20): Promise<boolean> {
    return (await this.objects.setOwner(owner)) || (triesLeft > 0 && (await this.owned(owner, triesLeft - 1)));
  }

  async #send(write: StoreWrite): Promise<void> {
    const outcome = await this.store.commit(write);
    if (outcome !== "committed")
      throw new Error(`a commit that nothing stands against ended as ${JSON.stringify(outcome)}`);
    this.state = after(this.state, write);
  }
}

const manyTopics = () => Array.from({ length: 100 }, (_, number) => topicCreated(number + 1, 100)).flat();

/** Something that is there: what belongs to nobody is collected at once. */
async function someOwner(server: ApiServer): Promise<object> {
  const [apiVersion, kind, name] = ["v1", "ConfigMap", "owner-of-shards"];
  const body = { apiVersion, kind, metadata: { name } };
  const made = await server.call({ method: "POST", path: `/api/v1/namespaces/${namespace}/configmaps`, body });
  const { uid } = made.body["metadata"] as { uid: string };
  return { apiVersion, kind, name, uid };
}

/** Resolves when the API server's cache has lost it too: until then a reader gets the metadata whole. */
async function removeShard(server: ApiServer, name: string): Promise<void> {
  const path = `/apis/tidemark.dev/v1alpha1/namespaces/${namespace}/metadatashards/${name}`;
  const cached = () => server.call({ method: "GET", path: `${path}?resourceVersion=0` });
  // A cache that has not seen the creation yet answers 404 too.
  await until(`the cache has ${name}`, async () => (await cached()).status === 200);
  const fault = faultOf(await server.call({ method: "DELETE", path }), undefined);
  if (fault !== null) throw new Error(`${name} ${fault}`);
  await until(`the cache has lost ${name}`, async () => (await cached()).status === 404);
}

async function judgeLease(client: ApiClient): Promise<string | null> {
  const lease = new ApiLease(client, { namespace, name: "lease", now: () => new Date() });
  const record = { holder: "a", address: "10.0.0.1:8080", durationMs: 15_000, failoverMs: 5000, renewed: "" };
  const none = differs("a Lease nobody wrote", await lease.read(), { kind: "read", lease: null });
  const first = differs("the first write", await lease.write(record, null), { kind: "written" });
  const second = differs("a second first write", await lease.write({ ...record, holder: "b" }, null), { kind: "lost" });
  const read = await lease.read();
  if (read.kind !== "read" || read.lease === null) return "the Lease is not there";
  const { holder, address, durationMs, failoverMs } = read.lease.record;
  const wanted = { holder: "a", address: "10.0.0.1:8080", durationMs: 15_000, failoverMs: 5000 };
  const held = differs("what is read", { holder, address, durationMs, failoverMs }, wanted);
  const given = { ...record, holder: "", address: null };
  const up = differs("giving it up", await lease.write(given, read.lease), { kind: "written" });
  const stale = differs("a write over the old one", await lease.write(record, read.lease), { kind: "lost" });
  return none ?? first ?? second ?? held ?? up ?? stale;
}

/** The operator's adapters against the API server that they are written for. */
/** The API server makes it as it makes those that are projected into pods. */
async function tokenOf(client: ApiClient, account: string, audience: string): Promise<string> {
  const path = `/api/v1/namespaces/${namespace}/serviceaccounts`;
  const ask = (at: string, body: object) => client.request({ method: "POST", path: at, body, timeoutMs: 10_000 });
  await ask(path, { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: account } });
  const request = { apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest", spec: { audiences: [audience] } };
  const { body, message } = await ask(`${path}/${account}/token`, request);
  return (body as { status?: { token?: string } } | null)?.status?.token ?? message;
}

async function judgeSelector(server: ApiServer, client: ApiClient): Promise<string | null> {
  const ports = { clock: nodeClock, random: nodeRandom, logger: silent, client, mayWrite: () => true };
  const kubernetes = new KubernetesObjects(ports);
  const selections = new NamespaceSelections(kubernetes, () => {});
  const [shop, labels] = [{ namespace, name: "shop" }, { kafka: "shop" }];
  const selects = (names: string[]) => () =>
    selections.of(shop)?.failure === null && isDeepStrictEqual([...(selections.of(shop)?.names ?? [])], names);
  const read = (name: string) => kubernetes.get({ kind: "Namespace", namespace: "", name });
  await server.call({ method: "POST", path: "/api/v1/namespaces", body: { metadata: { name: "selected", labels } } });
  const allowedNamespaces = { from: "Names", selector: { matchLabels: labels } } as const;
  selections.track(shop, clusterIn(clusterObject({ allowedNamespaces })));
  try {
    await until("the namespace is selected", selects(["selected"]));
    const patch = { body: { metadata: { labels: { kafka: null } } }, contentType: "application/merge-patch+json" };
    await server.call({ method: "PATCH", path: "/api/v1/namespaces/selected", ...patch });
    await until("the namespace is no longer selected", selects([]));
    return differs("the reads", [(await read("selected")).kind, (await read("missing")).kind], ["done", "notFound"]);
  } finally {
    selections.track(shop, null);
  }
}

export const adapters: readonly Behaviour[] = [
  {
    says: "a namespace selector follows the labels of namespaces",
    judge: (server) => withClient(server, (client) => judgeSelector(server, client)),
  },
  {
    says: "a service account's token is accepted by the keys that brokers are given, for its audience alone",
    judge: (server) =>
      withClient(server, async (client) => {
        const ports = { clock: nodeClock, random: nodeRandom, logger: silent, client, mayWrite: () => true };
        const keys = await new KubernetesObjects(ports).accountKeys();
        if (keys.kind !== "done") return `the keys cannot be read: ${keys.message}`;
        const audience = "shop.default.tidemark.internal";
        const rules = { issuer: null, audience, userClaim: "sub", isKubernetes: true } as const;
        const readKeys = () => Promise.reject(new Error("nothing is read"));
        const at = { kind: "text", text: keys.value } as const;
        const issuer = new TokenIssuer(
          { clock: nodeClock, logger: silent, readKeys, stored: null },
          { ...rules, keys: at },
        );
        const outcomes = await Promise.all(
          [audience, "other"].map(async (wanted) => {
            const outcome = await issuer.check(Jwt.parse(await tokenOf(client, "billing", wanted))!);
            return "kind" in outcome ? outcome.why : outcome.user;
          }),
        );
        const refusal = `token rejected: its audience (aud) does not include ${audience}`;
        return differs("what came of it", outcomes, ["system:serviceaccount:default:billing", refusal]);
      }),
  },
  {
    says: "what is too large for the API server, or for etcd behind it, is refused and not tried again",
    judge: (server) =>
      withClient(server, async (client) => {
        const objects = new ApiShardObjects(client, { namespace, cluster: "large" });
        const spec = { kind: "Rows", controllerEpoch: 1, sequence: 1, writer: "w" } as const;
        const kinds: string[] = [];
        for (const data of ["x".repeat(1_000_001), '"'.repeat(900_000), "\u6f22".repeat(900_000)]) {
          kinds.push((await objects.create({ metadata: { name: "large-0" }, spec: { ...spec, data } })).kind);
        }
        return differs("the outcome", kinds, ["refused", "refused", "refused"]);
      }),
  },
  {
    says: "metadata of 10,000 partitions is read back as it was committed, a broker's loss and a change of owner in it",
    judge: (server) =>
      withClient(server, async (client) => {
        const writer = await Writer.load(client, "many", "w1");
        await writer.takeOver();
        await writer.commit(manyTopics());
        await writer.commit(brokerLost(writer.state));
        const owned = await writer.owned(await someOwner(server));
        const freed = await writer.owned(null);
        if (!owned || !freed) return `the owner was ${owned ? "" : "not "}set and ${freed ? "" : "not "}taken away`;
        await writer.commit(brokerLost(writer.state));
        const reader = await Writer.load(client, "many", "w2");
        const rows = [...reader.state.partitions.values()].flat().length;
        if (rows !== 10_000) return `${rows} partitions were read back, not 10000`;
        return isDeepStrictEqual(comparable(reader.state), comparable(writer.state))
          ? null
          : "what is read is not what was committed";
      }),
  },
  {
    says: "a controller that another has replaced commits nothing",
    judge: (server) =>
      withClient(server, async (client) => {
        const first = await Writer.load(client, "taken-over", "w1");
        await first.takeOver();
        await first.commit(topicCreated(1, 3));
        const second = await Writer.load(client, "taken-over", "w2");
        await second.takeOver();
        const outcome = await first.store.commit(commitOf(first.state, "w1", brokerLost(first.state)));
        const { writer } = await first.store.newest();
        return differs("its commit", outcome, "conflict") ?? differs("the newest writer", writer, "w2");
      }),
  },
  {
    says: "metadata that has lost a shard is refused, not read as if the partitions had never been",
    judge: (server) =>
      withClient(server, async (client) => {
        const writer = await Writer.load(client, "torn", "w1");
        await writer.takeOver();
        await writer.commit(manyTopics());
        await removeShard(server, "torn-3");
        const failed = await Writer.load(client, "torn", "w2").then(
          () => "nothing",
          (error: { code?: string }) => error.code,
        );
        return differs("what reading it throws", failed, "STORE_LOST");
      }),
  },
  { says: "a Lease is written by compare-and-swap", judge: (server) => withClient(server, judgeLease) },
];
