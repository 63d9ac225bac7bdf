import type { V1ConfigMap, V1ObjectMeta } from "@kubernetes/client-node";

/** What every object of Kubernetes has; its other fields stand beside these. */
export interface KubernetesObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta;
  readonly [field: string]: unknown;
}

/** A model of the client library as the API server sends it: timestamps are strings. */
export type Json<Model> = Model extends Date ? string : { readonly [Field in keyof Model]: Json<Model[Field]> };

export type ObjectMeta = Json<V1ObjectMeta> & { readonly name: string };

/** The fields of an object, typed by the model of its kind. A missing object has no fields. */
export const fieldsOf = <Model>(object: object | null | undefined): Json<Partial<Model>> =>
  (object ?? {}) as Json<Partial<Model>>;

/** The `data` of a ConfigMap, or of a Secret in base64. */
export const dataOf = (object: KubernetesObject | null): Readonly<Record<string, string>> =>
  fieldsOf<V1ConfigMap>(object).data ?? {};

/** The kinds that reconcilers read or write. */
export const kinds = {
  Cluster: { apiVersion: "tidemark.dev/v1alpha1", plural: "clusters" },
  Topic: { apiVersion: "tidemark.dev/v1alpha1", plural: "topics" },
  User: { apiVersion: "tidemark.dev/v1alpha1", plural: "users" },
  Schema: { apiVersion: "tidemark.dev/v1alpha1", plural: "schemas" },
  MetadataShard: { apiVersion: "tidemark.dev/v1alpha1", plural: "metadatashards" },
  StatefulSet: { apiVersion: "apps/v1", plural: "statefulsets" },
  Deployment: { apiVersion: "apps/v1", plural: "deployments" },
  Pod: { apiVersion: "v1", plural: "pods" },
  Service: { apiVersion: "v1", plural: "services" },
  ServiceAccount: { apiVersion: "v1", plural: "serviceaccounts" },
  ConfigMap: { apiVersion: "v1", plural: "configmaps" },
  Secret: { apiVersion: "v1", plural: "secrets" },
  PersistentVolumeClaim: { apiVersion: "v1", plural: "persistentvolumeclaims" },
  Event: { apiVersion: "v1", plural: "events" },
  PodDisruptionBudget: { apiVersion: "policy/v1", plural: "poddisruptionbudgets" },
  NetworkPolicy: { apiVersion: "networking.k8s.io/v1", plural: "networkpolicies" },
  /** These three are cluster-scoped. */
  Namespace: { apiVersion: "v1", plural: "namespaces" },
  Node: { apiVersion: "v1", plural: "nodes" },
  PersistentVolume: { apiVersion: "v1", plural: "persistentvolumes" },
  PodMonitor: { apiVersion: "monitoring.coreos.com/v1", plural: "podmonitors" },
  /** Of cert-manager. */
  Certificate: { apiVersion: "cert-manager.io/v1", plural: "certificates" },
  TLSRoute: { apiVersion: "gateway.networking.k8s.io/v1", plural: "tlsroutes" },
} as const;

export type Kind = keyof typeof kinds;

export interface ObjectName {
  readonly namespace: string;
  readonly name: string;
}

/** `namespace/name`: names one object of a kind in maps, queues and logs. */
export const objectKey = ({ namespace, name }: ObjectName): string => `${namespace}/${name}`;

/** The name that `objectKey` made a key of. */
export function objectNameIn(key: string): ObjectName {
  const [namespace = "", name = ""] = key.split("/");
  return { namespace, name };
}

export const objectNameOf = ({ metadata }: KubernetesObject): ObjectName => ({
  namespace: metadata.namespace ?? "",
  name: metadata.name,
});

export const keyOfObject = (object: KubernetesObject): string => objectKey(objectNameOf(object));

/** `namespace` is empty for kinds that have none. */
export type ObjectReference = ObjectName & { readonly kind: Kind };

/**
 * Why a call did not do what it was asked. `notFound`: the object, its namespace or its kind is not there.
 * `conflict`: it exists already, or its uid or version is another one. `refused`: it will be refused again until
 * something else changes (forbidden, invalid, quota). `unreachable`: nothing is known; try again.
 */
export interface Failed {
  readonly kind: "notFound" | "conflict" | "refused" | "unreachable";
  /** HTTP status; 0 without an answer. */
  readonly status: number;
  /** One line, the API server's own words where it had any. */
  readonly message: string;
}

export type Outcome<Value> = { readonly kind: "done"; readonly value: Value } | Failed;

/** What the API server does not let be read: the right is missing, the definition, or the namespace. */
export interface Unreadable {
  readonly kind: Kind;
  /** Null: all of them. */
  readonly namespace: string | null;
  /** One line, the API server's own words where it had any. */
  readonly why: string;
}

/** One kind, kept up to date by a watch. Reads are from memory; whatever is there may be a little old. */
export interface Cache {
  readonly kind: Kind;
  /** True once everything of that namespace was read. Until then nothing may be concluded from absence. */
  isSyncedIn(namespace: string): boolean;
  /** Where reading was tried and has failed, for as long as it does; what is said of one concerns no other. */
  unreadable(): readonly Unreadable[];
  /** Has everything read anew; it counts as read only when that is done. Reads go on from what is there meanwhile. */
  refresh(): void;
  /** Milliseconds since the API server last said anything of this kind (event, bookmark or list). */
  stalenessMs(): number;
  get(name: ObjectName): KubernetesObject | null;
  readonly size: number;
  list(): readonly KubernetesObject[];
  /** The objects of this namespace whose `groupLabel` has this name. Costs by what it returns. */
  group(name: ObjectName): readonly KubernetesObject[];
  stop(): void;
}

export interface WatchOptions {
  readonly kind: Kind;
  /** Empty: all of them. */
  readonly namespaces: readonly string[];
  /** Only objects with these labels. */
  readonly labels?: Readonly<Record<string, string>>;
  /** The label by which `group` finds objects. */
  readonly groupLabel?: string;
  /** Called with what came, changed or went. Runs after the cache has it. */
  readonly onChange: (object: KubernetesObject) => void;
  /** A failed watch is followed by a list. While that list fails, the cache is unsynced and unreadable. */
  readonly isStrict?: boolean;
  /** Called when a list succeeds after a failed one, even if no object has changed. */
  readonly onRecovery?: () => void;
}

export interface ListOptions {
  /** Empty for a cluster-scoped kind. */
  readonly namespace: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** The objects come without anything but their `metadata`. */
  readonly isMetadataOnly?: boolean;
}

export interface KubernetesEvent {
  readonly type: "Normal" | "Warning";
  /** CamelCase. */
  readonly reason: string;
  readonly message: string;
}

export interface WriteOptions {
  /** The request passes authorization, validation and admission, but nothing is stored. */
  readonly isDryRun?: boolean;
}

/** The API server, as reconcilers need it. No call throws for what the server answers. */
export interface Kubernetes {
  /** Straight from the API server, never from a cache. */
  get(reference: ObjectReference): Promise<Outcome<KubernetesObject>>;
  list(kind: Kind, options: ListOptions): Promise<Outcome<readonly KubernetesObject[]>>;
  /** Server-side apply as `tidemark-operator`, by force: exactly these fields are ours. */
  apply(object: KubernetesObject): Promise<Outcome<KubernetesObject>>;
  /** Releases the fields of the manager `tidemark-operator-retained`. Those without another manager are removed. */
  releaseRetained(service: ObjectReference & { uid: string }): Promise<Outcome<KubernetesObject>>;
  /** Server-side apply of `status` alone, as `tidemark-operator-status`. */
  applyStatus(object: KubernetesObject): Promise<Outcome<KubernetesObject>>;
  /** Only if nothing of that name is there. */
  create(object: KubernetesObject, options?: WriteOptions): Promise<Outcome<KubernetesObject>>;
  /** JSON merge patch. Of an object with another uid nothing is changed. */
  patch(
    reference: ObjectReference & { uid: string },
    patch: object,
    options?: WriteOptions,
  ): Promise<Outcome<KubernetesObject>>;
  /** Only the object of that uid, and of that version where one is given. `orphan`: what it owns stays. */
  delete(
    reference: ObjectReference & { uid: string; resourceVersion?: string },
    options?: { propagation?: "orphan" },
  ): Promise<Outcome<null>>;
  /** Writes an Event about `object`. Best effort: a failure is logged, never returned. */
  event(object: KubernetesObject, event: KubernetesEvent): void;
  watch(options: WatchOptions): Cache;
  /**
   * Whether objects of this kind could be made now: its definition is there, served, and not being deleted. False too
   * when it cannot be told.
   */
  isEstablished(kind: Kind): Promise<boolean>;
  /** False if the namespace is terminating or gone, or if the API server does not respond. */
  isNamespaceActive(namespace: string): Promise<boolean>;
  /**
   * The public keys by which tokens of service accounts are checked: a JWKS document that also has `issuer`, the name
   * of whoever issues the tokens.
   */
  accountKeys(): Promise<Outcome<string>>;
}
