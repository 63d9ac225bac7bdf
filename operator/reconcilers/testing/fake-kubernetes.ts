import type {
  Cache,
  Failed,
  Kind,
  Kubernetes,
  KubernetesEvent,
  KubernetesObject,
  ObjectName,
  ObjectReference,
  Outcome,
  WatchOptions,
  WriteOptions,
} from "../../ports/kubernetes.ts";
import { canonical } from "../../specs/hash.ts";
import { heartbeatMsOf, isHeartbeatOnly } from "../heartbeat.ts";

const missing = (name: string): Failed => ({ kind: "notFound", status: 404, message: `${name} not found` });
const ALREADY_EXISTS: Failed = { kind: "conflict", status: 409, message: "already exists" };
const done = <Value>(value: Value): Outcome<Value> => ({ kind: "done", value });

interface Watcher extends WatchOptions {
  readonly isOn: () => boolean;
}

/** An API server in memory: objects, versions, watches; no controllers. What is written is counted. */
export class FakeKubernetes implements Kubernetes {
  /** All writes but `heartbeats`. */
  readonly writes: string[] = [];
  /** Writes that only advance a Cluster's heartbeat, by at least a minute: all that an idle operator may write. */
  readonly heartbeats: string[] = [];
  /** A mutating admission policy. */
  admit: (object: KubernetesObject) => KubernetesObject = (object) => object;
  readonly events: (KubernetesEvent & { readonly about: string })[] = [];
  /**
   * Failures of calls, by "verb Kind name", "verb Kind" or "verb"; of watches by "list Kind in namespace". A dry run
   * fails like its verb, and also under the verb "dry run".
   */
  readonly failures = new Map<string, Failed>();
  isTopicEstablished = true;
  readonly #objects = new Map<string, KubernetesObject>();
  /** The fields of the second field manager, by uid. */
  readonly #retained = new Map<string | undefined, KubernetesObject>();
  readonly #watchers: Watcher[] = [];
  /** For each kind whose watches are paused: the objects that its caches show, and the undelivered changes. */
  readonly #paused = new Map<string, { objects: Map<string, KubernetesObject>; changes: KubernetesObject[] }>();
  #version = 0;
  #uid = 0;

  /** As somebody else would: a person, or one of Kubernetes' own controllers. */
  put(object: KubernetesObject): KubernetesObject {
    return this.#store(object);
  }

  /** Gone, as if somebody had deleted it. */
  remove(reference: ObjectReference): void {
    const key = keyOf(reference);
    const object = this.#objects.get(key);
    if (object === undefined) return;
    this.#objects.delete(key);
    this.#tell(object);
  }

  see(kind: Kind, name: string, namespace = "apps"): KubernetesObject | null {
    return this.#objects.get(keyOf({ kind, namespace, name })) ?? null;
  }

  all(kind: Kind): KubernetesObject[] {
    return [...this.#objects.values()].filter((object) => object.kind === kind);
  }

  /** The caches of this kind keep their present contents until `resumeWatches`. */
  pauseWatches(kind: Kind): void {
    if (!this.#paused.has(kind)) this.#paused.set(kind, { objects: new Map(this.#objects), changes: [] });
  }

  resumeWatches(kind: Kind): void {
    const changes = this.#paused.get(kind)?.changes ?? [];
    this.#paused.delete(kind);
    for (const object of changes) this.#tell(object);
  }

  /** The lists of this kind succeed again. */
  recoverWatches(kind: Kind): void {
    this.failures.delete(`list ${kind}`);
    for (const object of this.all(kind)) this.#tell(object);
    for (const watcher of this.#watchers) if (watcher.isOn() && watcher.kind === kind) watcher.onRecovery?.();
  }

  get(reference: ObjectReference): Promise<Outcome<KubernetesObject>> {
    const failed = this.#failure("get", reference);
    const object = this.#objects.get(keyOf(reference));
    return Promise.resolve(failed ?? (object === undefined ? missing(reference.name) : done(object)));
  }

  list(kind: Kind, { namespace, labels }: { namespace: string; labels?: Readonly<Record<string, string>> }) {
    const found = this.all(kind).filter(
      ({ metadata }) => (metadata.namespace ?? "") === namespace && hasLabels(metadata.labels, labels),
    );
    return Promise.resolve(this.#unreadable(kind, namespace) ?? done(found as readonly KubernetesObject[]));
  }

  apply(object: KubernetesObject): Promise<Outcome<KubernetesObject>> {
    return this.#write("apply", object, () => {
      const old = this.#objects.get(keyOfObject(object));
      const { resourceVersion = old?.metadata.resourceVersion } = object.metadata;
      if (resourceVersion !== old?.metadata.resourceVersion) {
        return { kind: "conflict", status: 409, message: "the object has been modified" };
      }
      const status = old?.["status"];
      const retained = this.#retained.get(old?.metadata.uid);
      const applied = retained === undefined ? object : (merged(retained, object) as KubernetesObject);
      return this.#store({ ...applied, ...(status === undefined ? {} : { status }) });
    });
  }

  /** Server-side apply with the second field manager, as an operator of 0.7.0 sends it. */
  retain(object: KubernetesObject): Promise<Outcome<KubernetesObject>> {
    return this.#write("retain", object, () => {
      this.#retained.set(object.metadata.uid, object);
      return this.#store(merged(this.#objects.get(keyOfObject(object)), object) as KubernetesObject);
    });
  }

  /** The retained annotations disappear at once, and other fields with the next `apply`. */
  releaseRetained(service: ObjectReference & { uid: string }): Promise<Outcome<KubernetesObject>> {
    const old = this.#objects.get(keyOf(service));
    if (old?.metadata.uid !== service.uid) return Promise.resolve(missing(service.name));
    return this.#write("release", old, () => {
      const names = Object.keys(this.#retained.get(service.uid)?.metadata.annotations ?? {});
      this.#retained.delete(service.uid);
      const annotations = Object.fromEntries(names.map((name) => [name, null]));
      return this.#store(merged(old, { metadata: { annotations } }) as KubernetesObject);
    });
  }

  applyStatus(object: KubernetesObject): Promise<Outcome<KubernetesObject>> {
    return this.#write("status", object, () => {
      const old = this.#objects.get(keyOfObject(object));
      return old === undefined ? missing(object.metadata.name) : this.#store({ ...old, status: object["status"] });
    });
  }

  create(object: KubernetesObject, options?: WriteOptions): Promise<Outcome<KubernetesObject>> {
    const exists = this.#objects.has(keyOfObject(object));
    if (options?.isDryRun === true) return this.#dryRun("create", object, exists ? ALREADY_EXISTS : done(object));
    return this.#write("create", object, () => {
      if (exists) return ALREADY_EXISTS;
      const { stringData, ...rest } = object as KubernetesObject & { stringData?: Record<string, string> };
      const data = Object.entries(stringData ?? {}).map(([key, value]) => [key, Buffer.from(value).toString("base64")]);
      return this.#store(
        data.length === 0 ? object : ({ ...rest, data: Object.fromEntries(data) } as KubernetesObject),
      );
    });
  }

  patch(
    reference: ObjectReference & { uid: string },
    patch: object,
    options?: WriteOptions,
  ): Promise<Outcome<KubernetesObject>> {
    const old = this.#objects.get(keyOf(reference));
    if (old === undefined || old.metadata.uid !== reference.uid) return Promise.resolve(missing(reference.name));
    const patched = merged(old, patch) as KubernetesObject;
    if (options?.isDryRun === true) return this.#dryRun("patch", old, done(patched));
    return this.#write("patch", old, () => this.#store(patched));
  }

  delete(
    reference: ObjectReference & { uid: string; resourceVersion?: string },
    options?: { propagation?: "orphan" },
  ): Promise<Outcome<null>> {
    const old = this.#objects.get(keyOf(reference));
    if (old === undefined || old.metadata.uid !== reference.uid) return Promise.resolve(missing(reference.name));
    const failed = this.#failure("delete", reference);
    if (failed !== null) return Promise.resolve(failed);
    if (![undefined, old.metadata.resourceVersion].includes(reference.resourceVersion)) {
      return Promise.resolve({ kind: "conflict", status: 409, message: "the object has been modified" });
    }
    this.writes.push(
      `delete ${reference.kind} ${reference.name}${options === undefined ? "" : " leaving what it owns"}`,
    );
    this.remove(reference);
    return Promise.resolve(done(null));
  }

  event(object: KubernetesObject, event: KubernetesEvent): void {
    this.events.push({ ...event, about: `${object.kind} ${object.metadata.name}` });
  }

  watch(options: WatchOptions): Cache {
    let isOn = true;
    this.#watchers.push({ ...options, isOn: () => isOn });
    const { kind, labels, groupLabel = "" } = options;
    const isSeen = (object: KubernetesObject): boolean => hasLabels(object.metadata.labels, labels);
    const cached = (): Map<string, KubernetesObject> => this.#paused.get(kind)?.objects ?? this.#objects;
    const list = (): KubernetesObject[] =>
      [...cached().values()].filter(
        (one) => one.kind === kind && isSeen(one) && this.#unreadable(kind, one.metadata.namespace ?? "") === null,
      );
    return {
      kind,
      isSyncedIn: (namespace) => this.#unreadable(kind, namespace) === null,
      unreadable: () =>
        (options.namespaces.length === 0 ? [null] : options.namespaces).flatMap((namespace) => {
          const failed = this.#unreadable(kind, namespace ?? "");
          return failed === null ? [] : [{ kind, namespace, why: failed.message }];
        }),
      refresh: () => {},
      stalenessMs: () => 0,
      get: ({ namespace, name }: ObjectName) => {
        const object = cached().get(keyOf({ kind, namespace, name }));
        return object !== undefined && isSeen(object) && this.#unreadable(kind, namespace) === null ? object : null;
      },
      get size() {
        return list().length;
      },
      list,
      group: ({ namespace, name }) =>
        list().filter(({ metadata }) => metadata.namespace === namespace && metadata.labels?.[groupLabel] === name),
      stop: () => {
        isOn = false;
      },
    };
  }

  isEstablished(kind: Kind): Promise<boolean> {
    return Promise.resolve(kind !== "Topic" || this.isTopicEstablished);
  }

  readonly terminatingNamespaces = new Set<string>();
  isNamespaceActive(namespace: string): Promise<boolean> {
    return Promise.resolve(!this.terminatingNamespaces.has(namespace));
  }

  /** What `accountKeys` answers. */
  accountKeysDocument: Outcome<string> = done('{"issuer":"kubernetes","keys":[]}');
  accountKeys(): Promise<Outcome<string>> {
    return Promise.resolve(this.accountKeysDocument);
  }

  #unreadable(kind: Kind, namespace: string): Failed | null {
    return this.failures.get(`list ${kind}`) ?? this.failures.get(`list ${kind} in ${namespace}`) ?? null;
  }

  #failure(verb: string, { kind, name }: ObjectReference): Failed | null {
    return (
      this.failures.get(`${verb} ${kind} ${name}`) ??
      this.failures.get(`${verb} ${kind}`) ??
      this.failures.get(verb) ??
      null
    );
  }

  #dryRun(
    verb: string,
    { kind, metadata }: KubernetesObject,
    outcome: Outcome<KubernetesObject>,
  ): Promise<Outcome<KubernetesObject>> {
    const reference = { kind: kind as Kind, namespace: metadata.namespace ?? "", name: metadata.name };
    return Promise.resolve(this.#failure("dry run", reference) ?? this.#failure(verb, reference) ?? outcome);
  }

  #write(
    verb: string,
    object: KubernetesObject,
    act: () => KubernetesObject | Failed,
  ): Promise<Outcome<KubernetesObject>> {
    const { kind, metadata } = object;
    const reference = { kind: kind as Kind, namespace: metadata.namespace ?? "", name: metadata.name };
    const failed = this.#failure(verb, reference);
    if (failed !== null) return Promise.resolve(failed);
    const before = this.#objects.get(keyOf(reference));
    const result = act();
    if (!("metadata" in result)) return Promise.resolve(result);
    const isHeartbeat =
      before !== undefined &&
      isHeartbeatOnly({ before, after: result }) &&
      heartbeatMsOf(result) - heartbeatMsOf(before) >= 60_000;
    (isHeartbeat ? this.heartbeats : this.writes).push(`${verb} ${kind} ${metadata.name}`);
    return Promise.resolve(done(result));
  }

  #store(requested: KubernetesObject): KubernetesObject {
    const object = this.admit(requested);
    const key = keyOfObject(object);
    const old = this.#objects.get(key);
    const isSameSpec = old !== undefined && canonical(old["spec"]) === canonical(object["spec"]);
    const stored: KubernetesObject = {
      ...object,
      metadata: {
        ...object.metadata,
        uid: object.metadata.uid ?? old?.metadata.uid ?? `uid-${++this.#uid}`,
        creationTimestamp:
          object.metadata.creationTimestamp ?? old?.metadata.creationTimestamp ?? "2026-01-01T00:00:00Z",
        generation: isSameSpec ? (old.metadata.generation ?? 1) : (old?.metadata.generation ?? 0) + 1,
        resourceVersion: String(++this.#version),
      },
    };
    this.#objects.set(key, stored);
    this.#tell(stored);
    return stored;
  }

  #tell(object: KubernetesObject): void {
    const paused = this.#paused.get(object.kind);
    if (paused !== undefined) {
      paused.changes.push(object);
      return;
    }
    for (const watcher of this.#watchers) {
      if (!watcher.isOn() || watcher.kind !== object.kind || !hasLabels(object.metadata.labels, watcher.labels))
        continue;
      watcher.onChange(object);
    }
  }
}

const keyOf = ({ kind, namespace, name }: ObjectReference): string => `${kind}/${namespace}/${name}`;
const keyOfObject = ({ kind, metadata }: KubernetesObject): string =>
  keyOf({ kind: kind as Kind, namespace: metadata.namespace ?? "", name: metadata.name });

const hasLabels = (
  labels: Readonly<Record<string, string>> | undefined,
  wanted: Readonly<Record<string, string>> | undefined,
): boolean => Object.entries(wanted ?? {}).every(([key, value]) => labels?.[key] === value);

/** RFC 7396. */
function merged(target: unknown, patch: unknown): unknown {
  if (typeof patch !== "object" || patch === null || Array.isArray(patch)) return patch;
  const result: Record<string, unknown> = { ...(target as Record<string, unknown>) };
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key];
    else result[key] = merged(result[key], value);
  }
  return result;
}
