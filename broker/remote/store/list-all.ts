import type { ListedObject, ListOptions, ObjectStore } from "#ports/object-store.ts";
import type { ObjectKeys, ParsedKey } from "../format/object-keys.ts";

export type FoundObject = ListedObject & ParsedKey;

/** The claims, manifests and remote segments under `prefix`, from all pages. Objects with other names are omitted. */
export async function listAll(
  { store, keys }: { readonly store: ObjectStore; readonly keys: ObjectKeys },
  query: ListOptions & { readonly prefix: string },
): Promise<FoundObject[]> {
  const found: FoundObject[] = [];
  for (let { after } = query; ; ) {
    const { objects, isTruncated } = await store.list(query.prefix, { after, witness: query.witness });
    for (const object of objects) {
      const parsed = keys.parse(object.key);
      if (parsed !== null) found.push({ ...object, ...parsed });
    }
    after = objects.at(-1)?.key;
    if (!isTruncated || after === undefined) return found;
  }
}
