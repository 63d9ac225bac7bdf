import type { V1APIResourceList } from "@kubernetes/client-node";
import { PatchStrategy } from "@kubernetes/client-node/dist/patch.js";
import { printable } from "#base/printable.ts";
import { withClusterOptions } from "#base/shell-command.ts";
import {
  type Cache,
  type Failed,
  type Kind,
  type Kubernetes,
  type KubernetesEvent,
  type KubernetesObject,
  kinds,
  type ListOptions,
  type ObjectReference,
  type Outcome,
  type WatchOptions,
  type WriteOptions,
} from "../../ports/kubernetes.ts";
import { type ApiAnswer, type ApiRequest, noAnswer } from "./api-request.ts";
import { listPages } from "./list-pages.ts";
import { collectionPath, groupPath, objectPath } from "./paths.ts";
import { SlimObjects } from "./slim-objects.ts";
import { WatchCache, type WatchPorts } from "./watch-cache.ts";

const MANAGER = "tidemark-operator";
const STATUS_MANAGER = "tidemark-operator-status";
const RETAINING_MANAGER = "tidemark-operator-retained";
const TIMEOUT_MS = 10_000;
const METADATA_ONLY = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";
/** The same Event of the same object is not written again before. */
const EVENT_REST_MS = 300_000;
const EVENTS_KNOWN_MAX = 1000;
/** Events are for people: of one Cluster, or of one namespace's Topics or Users, no more are written a minute. */
const EVENTS_MAX_PER_MINUTE = 120;

function failedOf({ status, message }: ApiAnswer): Failed {
  if (status === 404) return { kind: "notFound", status, message };
  if (status === 409) return { kind: "conflict", status, message };
  const isRefused = [400, 403, 405, 413, 415, 422].includes(status);
  return { kind: isRefused ? "refused" : "unreachable", status, message };
}

const isDone = (answer: ApiAnswer): boolean => answer.status >= 200 && answer.status < 300;

function outcomeOf(answer: ApiAnswer): Outcome<KubernetesObject> {
  return isDone(answer) ? { kind: "done", value: answer.body as KubernetesObject } : failedOf(answer);
}

const referenceOf = ({ kind, metadata }: KubernetesObject): ObjectReference => ({
  kind: kind as Kind,
  namespace: metadata.namespace ?? "",
  name: metadata.name,
});

const writeQuery = (options: WriteOptions | undefined): string =>
  `fieldManager=${MANAGER}${options?.isDryRun === true ? "&dryRun=All" : ""}`;

export interface ObjectsPorts extends WatchPorts {
  /** False while another process may write as well: nothing is sent then but questions. */
  readonly mayWrite: () => boolean;
}

/** The API server over HTTP. */
export class KubernetesObjects implements Kubernetes {
  readonly #ports: ObjectsPorts;
  readonly #told = new Map<string, number>();
  #minuteMs = 0;
  readonly #inMinute = new Map<string, number>();

  constructor(ports: ObjectsPorts) {
    this.#ports = ports;
  }

  async get(reference: ObjectReference): Promise<Outcome<KubernetesObject>> {
    return outcomeOf(await this.#ask({ method: "GET", path: objectPath(reference) }));
  }

  async list(kind: Kind, options: ListOptions): Promise<Outcome<readonly KubernetesObject[]>> {
    const accept = options.isMetadataOnly === true ? METADATA_ONLY : "application/json";
    const slim = new SlimObjects(kind);
    const value: KubernetesObject[] = [];
    const end = await listPages((page) => this.#ask({ method: "GET", ...page, accept }), {
      path: collectionPath(kind, options.namespace === "" ? null : options.namespace),
      labels: options.labels,
      onItem: (item) => value.push(slim.of(item)),
    });
    return typeof end === "string" ? { kind: "done", value } : failedOf(end);
  }

  apply(object: KubernetesObject): Promise<Outcome<KubernetesObject>> {
    return this.#apply(object, { manager: MANAGER });
  }

  releaseRetained({
    kind,
    namespace,
    name,
    uid,
  }: ObjectReference & { uid: string }): Promise<Outcome<KubernetesObject>> {
    return this.#apply({ apiVersion: "v1", kind, metadata: { namespace, name, uid } }, { manager: RETAINING_MANAGER });
  }

  applyStatus(object: KubernetesObject): Promise<Outcome<KubernetesObject>> {
    return this.#apply(object, { manager: STATUS_MANAGER, subresource: "/status" });
  }

  async #apply(
    body: KubernetesObject,
    as: { manager: string; subresource?: string },
  ): Promise<Outcome<KubernetesObject>> {
    const path = `${objectPath(referenceOf(body))}${as.subresource ?? ""}?fieldManager=${as.manager}&force=true`;
    return outcomeOf(await this.#ask({ method: "PATCH", path, body, contentType: PatchStrategy.ServerSideApply }));
  }

  async create(object: KubernetesObject, options?: WriteOptions): Promise<Outcome<KubernetesObject>> {
    const { kind, namespace } = referenceOf(object);
    const path = `${collectionPath(kind, namespace)}?${writeQuery(options)}`;
    return outcomeOf(await this.#ask({ method: "POST", path, body: object }));
  }

  async patch(
    reference: ObjectReference & { uid: string },
    patch: object,
    options?: WriteOptions,
  ): Promise<Outcome<KubernetesObject>> {
    const { metadata } = patch as { metadata?: object };
    const body = { ...patch, metadata: { ...metadata, uid: reference.uid } };
    const path = `${objectPath(reference)}?${writeQuery(options)}`;
    return outcomeOf(await this.#ask({ method: "PATCH", path, body, contentType: PatchStrategy.MergePatch }));
  }

  async delete(
    reference: ObjectReference & { uid: string; resourceVersion?: string },
    options?: { propagation?: "orphan" },
  ): Promise<Outcome<null>> {
    const body = {
      apiVersion: "v1",
      kind: "DeleteOptions",
      // What is undefined is not sent.
      preconditions: { uid: reference.uid, resourceVersion: reference.resourceVersion },
      propagationPolicy: options?.propagation === "orphan" ? "Orphan" : "Background",
    };
    const answer = await this.#ask({ method: "DELETE", path: objectPath(reference), body });
    return isDone(answer) ? { kind: "done", value: null } : failedOf(answer);
  }

  event(object: KubernetesObject, event: KubernetesEvent): void {
    if (!this.#mayTell(object, event)) return;
    void this.#tell(object, event);
  }

  watch(options: WatchOptions): Cache {
    return new WatchCache(this.#ports, options);
  }

  /** Discovery lists a kind only while its definition is established, and without `create` while that is deleted. */
  async isEstablished(kind: Kind): Promise<boolean> {
    const { plural } = kinds[kind];
    const answer = await this.#ask({ method: "GET", path: groupPath(kind) });
    if (!isDone(answer)) return false;
    const { resources = [] } = answer.body as Partial<V1APIResourceList>;
    return resources.some(({ name, verbs }) => name === plural && verbs.includes("create"));
  }

  /** A dry run needs no permission to read Namespaces. Admission checks the namespace before quotas and webhooks. */
  async isNamespaceActive(namespace: string): Promise<boolean> {
    const path = `${collectionPath("ConfigMap", namespace)}?dryRun=All`;
    const body = { apiVersion: "v1", kind: "ConfigMap", metadata: { generateName: "tidemark-" } };
    const answer = await this.#ask({ method: "POST", path, body });
    return isDone(answer) || (failedOf(answer).kind === "refused" && !answer.message.includes("is being terminated"));
  }

  async accountKeys(): Promise<Outcome<string>> {
    const [about, found] = await Promise.all(
      ["/.well-known/openid-configuration", "/openid/v1/jwks"].map((path) =>
        this.#ask({ method: "GET", path, accept: "*/*" }),
      ),
    );
    for (const answer of [about!, found!]) if (!isDone(answer)) return failedOf(answer);
    const { issuer } = about!.body as { issuer?: string };
    const { keys } = found!.body as { keys?: unknown };
    return { kind: "done", value: JSON.stringify({ issuer, keys }) };
  }

  async #ask(request: Omit<ApiRequest, "timeoutMs">): Promise<ApiAnswer> {
    if (request.method !== "GET" && !this.#ports.mayWrite()) {
      return noAnswer("another process may hold the Lease by now");
    }
    return this.#ports.client.request({ ...request, timeoutMs: TIMEOUT_MS });
  }

  #mayTell({ kind, metadata }: KubernetesObject, { reason, message }: KubernetesEvent): boolean {
    const nowMs = this.#ports.clock.monotonic();
    if (nowMs - this.#minuteMs >= 60_000) {
      this.#minuteMs = nowMs;
      this.#inMinute.clear();
    }
    const key = `${metadata.uid} ${reason} ${message}`;
    const toldMs = this.#told.get(key);
    if (toldMs !== undefined && nowMs - toldMs < EVENT_REST_MS) return false;
    const source = `${metadata.namespace}/${kind === "Cluster" ? metadata.name : kind}`;
    const count = this.#inMinute.get(source) ?? 0;
    if (count === EVENTS_MAX_PER_MINUTE) return false;
    this.#inMinute.set(source, count + 1);
    this.#told.delete(key);
    this.#told.set(key, nowMs);
    const [oldest] = this.#told.keys();
    if (this.#told.size > EVENTS_KNOWN_MAX && oldest !== undefined) this.#told.delete(oldest);
    return true;
  }

  async #tell(object: KubernetesObject, { type, reason, message }: KubernetesEvent): Promise<void> {
    const { clock, random, logger } = this.#ports;
    const { name, namespace = "default", uid } = object.metadata;
    const at = new Date(clock.now()).toISOString().replace(/\.\d+Z$/, "Z");
    const cluster = object.kind === "Cluster" ? ["--cluster", `${namespace}/${name}`] : [];
    const body: KubernetesObject = {
      apiVersion: "v1",
      kind: "Event",
      metadata: { name: `${name.slice(0, 200)}.${random.id().slice(0, 16)}`, namespace },
      involvedObject: { apiVersion: object.apiVersion, kind: object.kind, name, namespace, uid },
      type,
      reason,
      message: printable(withClusterOptions(message, cluster)).slice(0, 1024),
      source: { component: MANAGER },
      reportingComponent: MANAGER,
      firstTimestamp: at,
      lastTimestamp: at,
      count: 1,
    };
    const answer = await this.#ask({ method: "POST", path: collectionPath("Event", namespace), body });
    if (!isDone(answer)) logger.debug("failed to write an Event", { reason, why: answer.message });
  }
}
