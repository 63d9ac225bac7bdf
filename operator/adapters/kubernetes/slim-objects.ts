import { type Kind, type KubernetesObject, kinds } from "../../ports/kubernetes.ts";

/** Other annotations are never read, and may have 256 KiB: kubectl keeps a second copy of the whole object in one. */
const READ_ANNOTATION = /^(tidemark\.dev\/|argocd\.argoproj\.io\/(tracking-id|sync-options)$)/;
const CONDITIONS_KNOWN_MAX = 2000;

/** Makes objects of one kind as small as a cache can hold them. */
export class SlimObjects {
  readonly #type: { readonly kind: Kind; readonly apiVersion: string };
  /** Thousands of Topics say the same in their conditions, often since the same second. */
  readonly #conditions = new Map<string, unknown>();

  constructor(kind: Kind) {
    this.#type = { kind, apiVersion: kinds[kind].apiVersion };
  }

  /** @param object  freshly parsed: it is changed in place. */
  of(object: KubernetesObject): KubernetesObject {
    // Nobody here reads who wrote which field, and it is half of many an object.
    const { managedFields: _, ...metadata } = object.metadata;
    if (this.#type.kind === "Namespace") {
      const { annotations: _annotations, ...read } = metadata;
      return { ...this.#type, metadata: read };
    }
    // The status of a Node lists its images, and a list may have thousands of Nodes.
    if (this.#type.kind === "Node") return { ...this.#type, metadata, spec: object["spec"] };
    if (!["Topic", "User", "Schema"].includes(this.#type.kind)) return Object.assign(object, this.#type, { metadata });
    if (metadata.annotations !== undefined) {
      const read = Object.entries(metadata.annotations).filter(([key]) => READ_ANNOTATION.test(key));
      metadata.annotations = Object.fromEntries(read);
    }
    const status = object["status"] as { conditions?: unknown } | undefined;
    if (Array.isArray(status?.conditions)) status.conditions = status.conditions.map((one) => this.#shared(one));
    return Object.assign(object, this.#type, { metadata });
  }

  #shared(condition: unknown): unknown {
    const text = JSON.stringify(condition);
    if (this.#conditions.size === CONDITIONS_KNOWN_MAX) this.#conditions.clear();
    if (!this.#conditions.has(text)) this.#conditions.set(text, condition);
    return this.#conditions.get(text);
  }
}
