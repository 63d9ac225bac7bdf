import { objectPath } from "../../../operator/adapters/kubernetes/paths.ts";
import type { KubernetesObject, ObjectReference } from "../../../operator/ports/kubernetes.ts";
import { bytesText } from "../../terminal/units.ts";
import type { ApiReader, ListQuery } from "./api-reader.ts";
import { type AttemptOptions, type BundleContents, RESPONSE_BYTES_MAX } from "./bundle-contents.ts";

/** A long list is abandoned this early, so that narrower requests and the pods' logs can still be read. */
const AFTER_LIST_MS = 20_000;

interface ListOptions {
  readonly file: string;
  /** Other objects are discarded page by page, so they count against no limit. */
  readonly isWanted: (object: KubernetesObject) => boolean;
}

/** The objects of one file of a bundle. A request that fails is listed as a gap, and the other objects are kept. */
export class ObjectList {
  readonly #contents: BundleContents;
  readonly #api: ApiReader;
  readonly #options: ListOptions;
  readonly #objects: KubernetesObject[] = [];
  /** Two requests may return the same object. */
  readonly #uids = new Set<string>();
  #sizeBytes = 0;
  #isFull = false;
  #hasResponse = false;

  constructor(contents: BundleContents, api: ApiReader, options: ListOptions) {
    this.#contents = contents;
    this.#api = api;
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#objects.length === 0;
  }

  /** @returns whether the list was read to its end. */
  async read(query: ListQuery, options: AttemptOptions = { reservedMs: AFTER_LIST_MS }): Promise<boolean> {
    const abandon = new AbortController();
    const onItem = (object: KubernetesObject): void => this.#keep(object);
    const isRead = await this.#attempt(() => this.#api.list(query, { onItem, signal: abandon.signal }), options);
    abandon.abort();
    return isRead;
  }

  /** Lists all namespaces or, if that fails, each of the candidates. */
  async readAnywhere(query: Omit<ListQuery, "namespace">, candidates: readonly string[]): Promise<void> {
    if (await this.read({ ...query, namespace: null }, { part: "other namespaces", reservedMs: AFTER_LIST_MS })) return;
    await Promise.all(
      [...new Set(candidates)].map((namespace) =>
        this.read({ ...query, namespace }, { part: `namespace ${namespace}` }),
      ),
    );
  }

  async get(reference: ObjectReference): Promise<void> {
    const { kind, name } = reference;
    const read = async (): Promise<void> =>
      this.#keep({ ...(await this.#api.get<KubernetesObject>(objectPath(reference))), kind });
    await this.#attempt(read, { part: `${kind} ${name}` });
  }

  /**
   * Adds the file, unless nothing could be read.
   * @param entriesOf  what the file has of an object.
   * @returns the unfiltered objects.
   */
  addToBundle(entriesOf: (object: KubernetesObject) => object[] = (object) => [object]): KubernetesObject[] {
    const { file } = this.#options;
    if (this.#isFull) this.#contents.lacks(file, `the objects exceed ${bytesText(RESPONSE_BYTES_MAX)}`);
    if (this.#hasResponse || !this.isEmpty) this.#contents.addJson(file, this.#objects.flatMap(entriesOf));
    return [...this.#objects];
  }

  async #attempt(read: () => Promise<void>, options: AttemptOptions): Promise<boolean> {
    const isRead = (await this.#contents.attempt(this.#options.file, read, options)) !== null;
    this.#hasResponse ||= isRead;
    return isRead;
  }

  #keep(object: KubernetesObject): void {
    const { uid } = object.metadata;
    if ((uid !== undefined && this.#uids.has(uid)) || !this.#options.isWanted(object)) return;
    const sizeBytes = this.#sizeBytes + JSON.stringify(object).length;
    if (sizeBytes > RESPONSE_BYTES_MAX) {
      this.#isFull = true;
      return;
    }
    this.#sizeBytes = sizeBytes;
    this.#objects.push(object);
    if (uid !== undefined) this.#uids.add(uid);
  }
}
