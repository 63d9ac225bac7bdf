import type { ListedObject, ObjectStore } from "#ports/object-store.ts";

/** The objects under `prefix`. Each page is requested when the caller reaches it. */
export async function* listed(store: ObjectStore, prefix: string, after?: string): AsyncGenerator<ListedObject> {
  for (;;) {
    const { objects, isTruncated } = await store.list(prefix, { after });
    yield* objects;
    after = objects.at(-1)?.key;
    if (!isTruncated || after === undefined) return;
  }
}

/** The names that follow `prefix` up to the next slash, with one request for each. */
export async function* listedDirectories(store: ObjectStore, prefix: string): AsyncGenerator<string> {
  for (let after: string | undefined; ; ) {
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
