import type { V1Status } from "@kubernetes/client-node";
import { Semaphore } from "#base/semaphore.ts";
import type { ApiAnswer, Requester } from "./api-request.ts";
import { collectionPath } from "./paths.ts";
import { rootName, type ShardObject, type ShardObjects, type ShardReply } from "./shard-objects.ts";

/** A write that is slower than this is sent again: twice is harmless, waiting is not. */
const TIMEOUT_MS = 3000;
/** One page of a list has a few megabytes at most. */
const LISTED_MAX = 40;
const PATCHES_MAX = 8;
/** Asks the API server to leave the spec out of its answer. */
const withoutSpec = (list: "List" | "" = ""): string =>
  `application/json;as=PartialObjectMetadata${list};g=meta.k8s.io;v=v1,application/json`;
const LIST_TIMEOUT_MS = 15_000;
const API_VERSION = "tidemark.dev/v1alpha1";
/** Below 500, yet no word on the write itself: a token that expired, a server that was slow or is busy. */
const PASSING: readonly number[] = [401, 408, 429];
/** What etcd and its client say of a write that is too large; the API server passes it on as an error of its own. */
const TOO_LARGE = /request is too large|message larger than max/;
const CACHE_BEHIND = /Too large resource version/;

type Named = Pick<ShardObject, "metadata">;

interface Listing {
  readonly accept: string;
  readonly notOlderThan: string | undefined;
}

/** `MetadataShard` objects of one cluster in a real API server. */
export class ApiShardObjects implements ShardObjects {
  readonly #client: Requester;
  readonly #path: string;
  readonly #cluster: string;

  constructor(client: Requester, options: { namespace: string; cluster: string }) {
    this.#client = client;
    this.#cluster = options.cluster;
    this.#path = collectionPath("MetadataShard", options.namespace);
  }

  async get(name: string): Promise<ShardReply<ShardObject>> {
    return replyOf(await this.#client.request({ method: "GET", path: `${this.#path}/${name}`, timeoutMs: TIMEOUT_MS }));
  }

  list(notOlderThan?: string): Promise<ShardReply<readonly ShardObject[]>> {
    return this.#list({ accept: "application/json", notOlderThan });
  }

  create(object: ShardObject): Promise<ShardReply<ShardObject>> {
    return this.#write("POST", this.#path, object);
  }

  replace(object: ShardObject): Promise<ShardReply<ShardObject>> {
    return this.#write("PUT", `${this.#path}/${object.metadata.name}`, object);
  }

  /** Says who owns the objects, so that they go with it; none with null. Best effort: false = not all of them. */
  async setOwner(owner: object | null): Promise<boolean> {
    const rootsName = rootName(this.#cluster);
    const wanted = owner === null ? [] : [owner];
    const isRight = ({ metadata }: Named): boolean =>
      JSON.stringify(metadata.ownerReferences ?? []) === JSON.stringify(wanted);
    if (await this.#areAllInCache(isRight)) return true;
    const listed = await this.#list<Named>({ accept: withoutSpec("List"), notOlderThan: undefined });
    if (listed.kind !== "ok") return false;
    const others = listed.value.filter((one) => !isRight(one)).map(({ metadata }) => metadata.name);
    const semaphore = new Semaphore(PATCHES_MAX);
    const patch = async (name: string): Promise<boolean> => {
      const { status } = await this.#client.request({
        method: "PATCH",
        accept: withoutSpec(),
        path: `${this.#path}/${name}`,
        contentType: "application/merge-patch+json",
        body: { metadata: { ownerReferences: wanted } },
        timeoutMs: TIMEOUT_MS,
      });
      return status === 200;
    };
    // The root comes first: while it has the owner that it had, no other object has been given another.
    if (others.includes(rootsName) && !(await patch(rootsName))) return false;
    const parts = others.filter((name) => name !== rootsName);
    const outcomes = await Promise.all(parts.map((name) => semaphore.pass(() => patch(name))));
    return listed.value.some(({ metadata }) => metadata.name === rootsName) && outcomes.every(Boolean);
  }

  /** After a takeover nothing is to be changed, as a rule. The API server's cache is enough to see that. */
  async #areAllInCache(isRight: (object: Named) => boolean): Promise<boolean> {
    const root = await this.get(rootName(this.#cluster));
    if (root.kind !== "ok" || !isRight(root.value)) return false;
    const notOlderThan = root.value.metadata.resourceVersion;
    const listed = await this.#list<Named>({ accept: withoutSpec("List"), notOlderThan });
    return listed.kind === "ok" && listed.value.every(isRight);
  }

  /** The API server gives all pages as of the first one. */
  async #list<T>({ accept, notOlderThan }: Listing): Promise<ShardReply<readonly T[]>> {
    const selection = { labelSelector: `tidemark.dev/cluster=${this.#cluster}`, limit: `${LISTED_MAX}` };
    const items: T[] = [];
    let page: Record<string, string> =
      notOlderThan === undefined ? {} : { resourceVersion: notOlderThan, resourceVersionMatch: "NotOlderThan" };
    do {
      const path = `${this.#path}?${new URLSearchParams({ ...selection, ...page })}`;
      const answer = await this.#client.request({ method: "GET", path, accept, timeoutMs: LIST_TIMEOUT_MS });
      const reply = replyOf<{ items: readonly T[] | null; metadata?: { continue?: string } }>(answer);
      if (reply.kind !== "ok") return reply;
      items.push(...(reply.value.items ?? []));
      page = { continue: reply.value.metadata?.continue ?? "" };
    } while (page["continue"] !== "");
    return { kind: "ok", value: items };
  }

  async #write(method: "POST" | "PUT", path: string, object: ShardObject): Promise<ShardReply<ShardObject>> {
    const body = { apiVersion: API_VERSION, kind: "MetadataShard", ...object };
    const answer = await this.#client.request({ method, path, body, accept: withoutSpec(), timeoutMs: TIMEOUT_MS });
    const reply = replyOf<Named>(answer);
    return reply.kind === "ok" ? { kind: "ok", value: { metadata: reply.value.metadata, spec: object.spec } } : reply;
  }
}

/** A server that starts answers 404 too, and one without our definition or the namespace: that is no missing shard. */
const isOfShard = (body: unknown): boolean => (body as V1Status | null)?.details?.kind === "metadatashards";

function replyOf<T>({ status, body, message }: ApiAnswer): ShardReply<T> {
  if (status === 200 || status === 201) return { kind: "ok", value: body as T };
  if (status === 404 && isOfShard(body)) return { kind: "missing" };
  if (status === 409 || (status === 504 && CACHE_BEHIND.test(message))) return { kind: "conflict" };
  const isRefused = status >= 400 && status < 500 && !PASSING.includes(status);
  if (isRefused || TOO_LARGE.test(message)) return { kind: "refused", reason: `${status}: ${message}` };
  return { kind: "unknown", reason: message };
}
