import { type ByteRange, type ObjectStore, ObjectStoreError } from "#ports/object-store.ts";
import { StoredBackup } from "./stored-backup.ts";

const DOWNLOADS_MAX = 8;

/**
 * The same backup, in which every read is repeated until two downloads in a row are equal. Damage that a reader finds
 * is then the object's, and not the network's.
 */
export function withRepeatedReads({ store, id }: StoredBackup): StoredBackup {
  const repeating: ObjectStore = {
    location: store.location,
    get: (key, range) => agreedBytes(store, key, range),
    put: (key, body) => store.put(key, body),
    list: (prefix, options) => store.list(prefix, options),
    delete: (keys) => store.delete(keys),
    close: () => store.close(),
  };
  return new StoredBackup(repeating, id);
}

async function agreedBytes(store: ObjectStore, key: string, range?: ByteRange): Promise<Uint8Array | null> {
  let previous = await store.get(key, range);
  for (let count = 1; count < DOWNLOADS_MAX; count++) {
    const bytes = await store.get(key, range);
    if (bytes === null || previous === null ? bytes === previous : Buffer.compare(bytes, previous) === 0) return bytes;
    previous = bytes;
  }
  throw new ObjectStoreError("Unavailable", `downloads of the object ${key} differ; check the network and the store`);
}
