import type { TopicRow } from "#contract/rows.ts";
import {
  type ByteRange,
  type ObjectBody,
  type ObjectPage,
  type ObjectStore,
  ObjectStoreError,
} from "#ports/object-store.ts";
import type { MetadataImage } from "../../control/metadata-image.ts";
import { ObjectKeys } from "../format/object-keys.ts";

export interface OverlayOptions {
  /** Null if the cluster has no object store. */
  readonly own: ObjectStore | null;
  /** The store of the brokers' option `restore`. */
  readonly source: ObjectStore | null;
  readonly keys: ObjectKeys;
  readonly cluster: Pick<MetadataImage, "topic">;
}

/** Whether the objects of a generation are those of the restore point from which the topic was restored. */
export function isSourceGeneration(
  { restore, tiering }: Pick<TopicRow, "restore" | "tiering">,
  generation: string,
): boolean {
  return restore !== undefined && tiering?.generation !== generation && tiering?.inherits.includes(generation) !== true;
}

/** Where the source has the object that appears under `key`. Null if the object is the cluster's own. */
export function sourceObjectOf(
  key: string,
  { keys, cluster }: Pick<OverlayOptions, "keys" | "cluster">,
): { readonly key: string; readonly isInOwnStore: boolean } | null {
  const parsed = keys.parse(key);
  const topic = parsed === null ? undefined : cluster.topic(parsed.topicId);
  if (parsed === null || topic?.restore === undefined || !isSourceGeneration(topic, parsed.generation)) return null;
  const { point, topicId, scope, isInOwnStore = scope === "topic" } = topic.restore;
  const prefix = new ObjectKeys(point.clusterId).generationPrefix(topicId, parsed.generation);
  return { key: prefix + key.slice(keys.generationPrefix(parsed.topicId, parsed.generation).length), isInOwnStore };
}

/**
 * The cluster's object store, in which the history of restored topics appears under their own prefixes
 * (docs/adr/0049). Only `get` reaches the source. A list there would find the manifests that the source has written
 * since, and no pin keeps their remote segments.
 */
export class OverlayStore implements ObjectStore {
  readonly location: string;
  readonly #options: OverlayOptions;

  constructor(options: OverlayOptions) {
    this.location = options.own?.location ?? "";
    this.#options = options;
  }

  get(key: string, range?: ByteRange): Promise<Uint8Array | null> {
    const { own, source } = this.#options;
    const found = sourceObjectOf(key, this.#options);
    if (found?.isInOwnStore === false) return source?.get(found.key, range) ?? noSource();
    return own?.get(found?.key ?? key, range) ?? noStore();
  }

  put(key: string, body: ObjectBody): Promise<void> {
    return this.#options.own?.put(key, body) ?? noStore();
  }

  list(prefix: string, options?: { readonly after?: string | undefined }): Promise<ObjectPage> {
    return this.#options.own?.list(prefix, options) ?? Promise.resolve({ objects: [], isTruncated: false });
  }

  delete(keys: readonly string[]): Promise<void> {
    return this.#options.own?.delete(keys) ?? noStore();
  }

  /** The owners of the two stores close them. */
  close(): void {}
}

const noStore = (): Promise<never> =>
  Promise.reject(new ObjectStoreError("Unavailable", "this broker has no object store"));

const noSource = (): Promise<never> =>
  Promise.reject(
    new ObjectStoreError(
      "BucketNotFound",
      "history is still in the source of the restore, but this broker has no source; configure the source again",
    ),
  );
