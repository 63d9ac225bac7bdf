import { type Cache, type Kubernetes, type KubernetesObject, type ObjectName, objectKey } from "../ports/kubernetes.ts";
import { matchesLabels, type NamespaceSelector, selectorProblem } from "../resources/namespace-selector.ts";
import type { ClusterResource } from "../specs/custom-resources.ts";
import { canonical } from "../specs/hash.ts";
import { type NamespaceSelection, selectorOf, UNLISTED } from "./cluster-reference.ts";

interface Tracked {
  readonly cluster: ObjectName;
  readonly selector: NamespaceSelector;
  /** Why the selector is invalid. It then matches nothing. */
  readonly problem: string | null;
  /** Replaced on every change, so that a reconcile sees one state throughout. */
  names: ReadonlySet<string>;
}

/** @param namespaces  Those that began or ceased to match. Empty if namespaces have become readable again. */
export type SelectionListener = (cluster: ObjectName, namespaces: ReadonlySet<string>) => void;

/** The namespaces that each Cluster's selector matches. Namespaces are watched only while a Cluster has a selector. */
export class NamespaceSelections {
  readonly #kubernetes: Kubernetes;
  readonly #listener: SelectionListener;
  readonly #tracked = new Map<string, Tracked>();
  #cache: Cache | null = null;

  constructor(kubernetes: Kubernetes, listener: SelectionListener) {
    this.#kubernetes = kubernetes;
    this.#listener = listener;
  }

  get cache(): Cache | null {
    return this.#cache;
  }

  /** Follows a Cluster's spec. @param cluster  null: it was deleted. */
  track(name: ObjectName, cluster: ClusterResource | null): void {
    const key = objectKey(name);
    const selector = cluster === null ? undefined : selectorOf(cluster);
    if (selector === undefined) {
      this.#tracked.delete(key);
      if (this.#tracked.size > 0) return;
      this.#cache?.stop();
      this.#cache = null;
      return;
    }
    const known = this.#tracked.get(key);
    if (known !== undefined && canonical(known.selector) === canonical(selector)) return;
    this.#cache ??= this.#watch();
    const tracked = { cluster: name, selector, problem: selectorProblem(selector) };
    this.#tracked.set(key, { ...tracked, names: this.#matching(tracked) });
  }

  /** Undefined if the Cluster has no selector. */
  of(cluster: ObjectName): NamespaceSelection | undefined {
    const tracked = this.#tracked.get(objectKey(cluster));
    return tracked && { names: tracked.names, failure: this.#failureOf(tracked) };
  }

  /** Whether the Cluster has a selector, and a list of namespaces is in progress that has not failed before. */
  isListing(cluster: ObjectName): boolean {
    return this.of(cluster)?.failure === UNLISTED;
  }

  /** Whether the Cluster's selector works, but the watch has not reported this namespace. */
  isUnseen(cluster: ObjectName, namespace: string): boolean {
    return this.of(cluster)?.failure === null && this.#get(namespace) === null;
  }

  #failureOf({ problem }: Tracked): NamespaceSelection["failure"] {
    if (problem !== null) return { reason: "InvalidSelector", advice: `Correct the Cluster: ${problem}` };
    if (this.#cache?.isSyncedIn("") === true) return null;
    const [unreadable] = this.#cache?.unreadable() ?? [];
    if (unreadable === undefined) return UNLISTED;
    const advice = "Check that the chart's values have rbac.namespaces: true. Reading namespaces failed";
    return { reason: "NamespacesNotReadable", advice: `${advice}: ${unreadable.why}` };
  }

  #watch(): Cache {
    return this.#kubernetes.watch({
      kind: "Namespace",
      namespaces: [],
      isStrict: true,
      onChange: ({ metadata }) => this.#onNamespace(metadata.name),
      onRecovery: () => {
        for (const { cluster } of this.#tracked.values()) this.#listener(cluster, new Set());
      },
    });
  }

  #get(name: string): KubernetesObject | null {
    return this.#cache?.get({ namespace: "", name }) ?? null;
  }

  #matching(tracked: Omit<Tracked, "names">): ReadonlySet<string> {
    const matching = this.#cache?.list().filter((namespace) => matches(tracked, namespace));
    return new Set(matching?.map(({ metadata }) => metadata.name));
  }

  /** A list reports its changes once the cache has them all, so only the first one causes a pass over the cache. */
  #onNamespace(name: string): void {
    const namespace = this.#get(name);
    for (const tracked of this.#tracked.values()) {
      const before = tracked.names;
      if (before.has(name) === (namespace !== null && matches(tracked, namespace))) continue;
      tracked.names = this.#matching(tracked);
      this.#listener(tracked.cluster, before.symmetricDifference(tracked.names));
    }
  }
}

const matches = ({ selector, problem }: Omit<Tracked, "names">, { metadata }: KubernetesObject): boolean =>
  problem === null && matchesLabels(selector, metadata.labels);
