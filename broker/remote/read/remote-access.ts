import type { ObjectStore } from "#ports/object-store.ts";
import type { ObjectKeys } from "../format/object-keys.ts";
import type { ManifestCache } from "./manifest-cache.ts";
import type { RemoteReader } from "./remote-reader.ts";

/** What a download of whole remote segments shares with the broker's reads. */
export interface RemoteAccess {
  readonly store: ObjectStore;
  readonly keys: ObjectKeys;
  readonly manifests: ManifestCache;
  readonly reader: RemoteReader;
}
