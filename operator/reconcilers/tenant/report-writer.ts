import { dataOf, type KubernetesObject, type ObjectMeta, type ObjectName, objectKey } from "../../ports/kubernetes.ts";
import { timestamp } from "../../resources/timestamp.ts";
import { ownerOf } from "../../specs/naming.ts";
import { UPDATED_KEY } from "../../specs/tenant-report.ts";
import type { Caches } from "../caches.ts";
import type { ReconcilerPorts } from "../ports.ts";

/** Minimum time between two writes for a change of bytes or traffic, and after a failed write. */
const REST_MS = 60_000;

export interface Contents {
  /** Null removes a key. */
  readonly data: Readonly<Record<string, string | null>>;
  /** A change of this text is written at once. */
  readonly essence: string;
  /** Null: a missing ConfigMap is not created. Kubernetes deletes a ConfigMap with its `owner`. */
  readonly creation: { readonly owner: KubernetesObject; readonly labels: Record<string, string> } | null;
}

/** Keeps one ConfigMap up to date, with few writes. */
export class ReportWriter {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #name: ObjectName;
  #last: { readonly atMs: number; readonly essence: string; readonly hasFailed: boolean } | null = null;
  #metadata: ObjectMeta;

  constructor(ports: ReconcilerPorts, caches: Caches, name: ObjectName) {
    this.#ports = ports;
    this.#caches = caches;
    this.#name = name;
    this.#metadata = name;
  }

  /** The subject of Events, also if the ConfigMap cannot be created. */
  get object(): KubernetesObject {
    return { apiVersion: "v1", kind: "ConfigMap", metadata: this.#metadata };
  }

  /** @returns false if a write is still due. */
  async write({ data, essence, creation }: Contents): Promise<boolean> {
    const { kubernetes, clock } = this.#ports;
    if (this.#caches.unsyncedIn(this.#name.namespace).includes("ConfigMap")) return false;
    const current = this.#caches.get("ConfigMap", this.#name);
    if (current === null && creation === null) return true;
    if (current !== null) this.#metadata = { ...this.#name, uid: current.metadata.uid ?? "" };
    if (current !== null && hasData(current, data)) return true;
    const last = this.#last;
    const isUrgent = last === null || (!last.hasFailed && (current === null || last.essence !== essence));
    if (!isUrgent && clock.monotonic() - last.atMs < REST_MS) return false;
    const written = { data: { ...data, [UPDATED_KEY]: timestamp(clock.now()) } };
    // The cache has only the operator's ConfigMaps. `create` fails for any other one, which `apply` would overwrite.
    const outcome =
      current === null && creation !== null
        ? await kubernetes.create({
            ...this.object,
            metadata: { ...this.#name, labels: creation.labels, ownerReferences: [ownerOf(creation.owner)] },
            ...written,
          })
        : await kubernetes.patch({ kind: "ConfigMap", ...this.#name, uid: this.#metadata.uid ?? "" }, written);
    const hasFailed = outcome.kind !== "done";
    this.#last = { atMs: clock.monotonic(), essence, hasFailed };
    if (outcome.kind === "done") this.#metadata = { ...this.#name, uid: outcome.value.metadata.uid ?? "" };
    // A single failure is usually a race with the watch or the garbage collector.
    else if (last?.hasFailed === true && creation !== null) {
      const message = `ConfigMap ${objectKey(this.#name)} cannot be written: ${outcome.message}`;
      kubernetes.event(creation.owner, { type: "Warning", reason: "UsageNotReported", message });
    }
    return !hasFailed;
  }
}

const hasData = (configMap: KubernetesObject, data: Contents["data"]): boolean =>
  Object.entries(data).every(([key, value]) => (dataOf(configMap)[key] ?? null) === value);
