import type { ListedObject, ListOptions, ObjectStore } from "#ports/object-store.ts";
import { compareNames, type ObjectKeys, type ParsedKey } from "../format/object-keys.ts";

export type FoundObject = ListedObject & ParsedKey;

type Listable = { readonly store: ObjectStore; readonly keys: ObjectKeys };
type Query = ListOptions & { readonly prefix: string };

/** The objects under `prefix`. Each page is requested when the caller reaches it. */
export async function* listed(
  store: ObjectStore,
  prefix: string,
  { after, witness }: ListOptions = {},
): AsyncGenerator<ListedObject> {
  for (;;) {
    const { objects, isTruncated } = await store.list(prefix, { after, witness });
    yield* objects;
    after = objects.at(-1)?.key;
    if (!isTruncated || after === undefined) return;
  }
}

/** The names that follow `prefix` up to the next slash, with one request for each. */
export async function* listedDirectories(store: ObjectStore, prefix: string): AsyncGenerator<string> {
  for (let after: string | undefined; ;) {
    const { objects, isTruncated } = await store.list(prefix, { after });
    const inside = objects.find(({ key }) => key.includes("/", prefix.length));
    if (inside === undefined) {
      after = objects.at(-1)?.key;
      if (!isTruncated || after === undefined) return;
      continue;
    }
    const directory = inside.key.slice(0, inside.key.indexOf("/", prefix.length));
    yield directory.slice(prefix.length);
    // "~" follows every character of a key.
    after = `${directory}/~`;
  }
}

/** The claims, manifests and remote segments under `prefix`. Objects with other names are omitted. */
async function* listParsed({ store, keys }: Listable, query: Query): AsyncGenerator<FoundObject> {
  for await (const object of listed(store, query.prefix, query)) {
    const parsed = keys.parse(object.key);
    if (parsed !== null) yield { ...object, ...parsed };
  }
}

export const listAll = (from: Listable, query: Query): Promise<FoundObject[]> =>
  Array.fromAsync(listParsed(from, query));

/** All of them in the cluster, in runs for which `groupOf` is equal. Only one run is in memory. */
export async function* listGroups(
  from: Listable,
  groupOf: (object: FoundObject) => string,
): AsyncGenerator<FoundObject[]> {
  const group: FoundObject[] = [];
  for await (const object of listParsed(from, { prefix: from.keys.topicsPrefix })) {
    if (group.length > 0 && groupOf(object) !== groupOf(group[0]!)) yield group.splice(0);
    group.push(object);
  }
  if (group.length > 0) yield group;
}

/** The manifests among `objects`, without claims, oldest first. */
export const manifestsAmong = (objects: readonly FoundObject[]): FoundObject[] =>
  objects.filter(({ kind }) => kind === "manifest").sort(compareNames);
