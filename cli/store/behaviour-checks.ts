import { randomBytes } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { isObjectStoreError, ObjectStoreError, PAGE_OBJECTS_MAX } from "#ports/object-store.ts";
import { bytesText } from "../terminal/units.ts";
import type { TemporaryPrefix } from "./temporary-prefix.ts";

/* What common/ports/object-store.ts requires of a store, and the store's speed. */

export interface Measurement {
  readonly message: string;
  readonly figures: Readonly<Record<string, number>>;
}

export interface Check {
  readonly name: string;
  /** `--quick` skips it. */
  readonly isLarge?: boolean;
  /** @throws ObjectStoreError */
  run(objects: TemporaryPrefix): Promise<Measurement | void>;
}

export const CONTENT = Buffer.from("Written by `tidemark store check`. This object can be deleted.\n");
const OTHER_CONTENT = Buffer.from(CONTENT.toString().toUpperCase());
const UPLOADS_IN_FLIGHT = 16;
const LATENCY_SAMPLES = 9;
const LARGE_OBJECTS = 4;
const LARGE_OBJECT_BYTES = 8 * 2 ** 20;

function ensure(isMet: boolean, fault: string): void {
  if (isMet) return;
  throw new ObjectStoreError("Unsuitable", `the store ${fault}; bypass any cache or gateway, or use another store`);
}

const isEqual = (read: Uint8Array | null, expected: Buffer): boolean => read !== null && expected.equals(read);

const keysOf = async (objects: TemporaryPrefix, prefix: string, options?: { after: string }): Promise<string[]> =>
  (await objects.list(prefix, options)).objects.map(({ key }) => key);

/** Waits for every upload even after a failure, because one in flight could arrive after the cleanup. */
async function putAll(objects: TemporaryPrefix, keys: readonly string[], bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < keys.length; at += UPLOADS_IN_FLIGHT) {
    const uploads = keys.slice(at, at + UPLOADS_IN_FLIGHT).map((key) => objects.put(key, bytes));
    await Promise.allSettled(uploads);
    await Promise.all(uploads);
  }
}

async function consistency(objects: TemporaryPrefix): Promise<void> {
  const key = "consistency";
  ensure((await objects.get(key)) === null, "returns an object that does not exist");
  for (const content of [CONTENT, OTHER_CONTENT]) {
    await objects.put(key, content);
    ensure(isEqual(await objects.get(key), content), "does not return what was uploaded last");
  }
  const page = await objects.list(key);
  ensure(page.objects[0]?.sizeBytes === CONTENT.length, "does not list an object with its size after its upload");
  ensure(isDeepStrictEqual(await objects.list(key), page), "changes an object's modification time");
  await objects.delete([key, "never-written"]);
  ensure((await objects.get(key)) === null, "returns a deleted object");
  ensure((await keysOf(objects, key)).length === 0, "lists a deleted object");
}

async function ranges(objects: TemporaryPrefix): Promise<void> {
  await objects.put("ranges", CONTENT);
  const sizeBytes = 16;
  for (const position of [0, 9, CONTENT.length - 2, CONTENT.length + 1]) {
    const read = await objects.get("ranges", { position, sizeBytes });
    ensure(isEqual(read, CONTENT.subarray(position, position + sizeBytes)), "does not return the requested range");
  }
}

async function checksums(objects: TemporaryPrefix): Promise<void> {
  await objects.put("damaged", CONTENT, { digested: OTHER_CONTENT }).catch((error: unknown) => {
    if (!isObjectStoreError(error)) throw error;
  });
  ensure((await objects.get("damaged")) === null, "keeps an upload that does not match its MD5");
  // A store that rejects every upload must not pass.
  await objects.put("intact", CONTENT);
}

async function order(objects: TemporaryPrefix): Promise<void> {
  const keys = ["order/1/a", "order/1/c", "order/10/a", "order/2/a"];
  await putAll(objects, keys.toReversed(), CONTENT);
  ensure(isDeepStrictEqual(await keysOf(objects, "order/"), keys), "does not list every key in order");
  ensure(isDeepStrictEqual(await keysOf(objects, "order/1/"), keys.slice(0, 2)), "ignores the prefix of a list");
  for (const after of ["order/1/a", "order/1/b"]) {
    ensure(isDeepStrictEqual(await keysOf(objects, "order/", { after }), keys.slice(1)), "ignores the start of a list");
  }
}

async function pagination(objects: TemporaryPrefix): Promise<void> {
  const keys = Array.from({ length: PAGE_OBJECTS_MAX + 3 }, (_, index) => `pages/${index % 2}/${index}`).sort();
  await putAll(objects, keys, CONTENT);
  const listed: string[] = [];
  for (let hasMore = true; hasMore && listed.length <= keys.length;) {
    const page = await objects.list("pages/", { after: listed.at(-1) });
    listed.push(...page.objects.map(({ key }) => key));
    hasMore = page.isTruncated && page.objects.length > 0;
  }
  ensure(isDeepStrictEqual(listed, keys), "omits or repeats keys in a list of several pages");
}

async function elapsedMs(call: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await call();
  return performance.now() - startMs;
}

async function latency(objects: TemporaryPrefix): Promise<Measurement> {
  const medianMs = async (call: (key: string) => Promise<unknown>): Promise<number> => {
    const samples: number[] = [];
    for (let index = 0; index < LATENCY_SAMPLES; index++) samples.push(await elapsedMs(() => call(`latency/${index}`)));
    return Number(samples.sort((a, b) => a - b)[LATENCY_SAMPLES >> 1]!.toFixed(1));
  };
  const writeMs = await medianMs((key) => objects.put(key, CONTENT));
  const readMs = await medianMs((key) => objects.get(key));
  const listMs = await medianMs((key) => objects.list(key));
  const deleteMs = await medianMs((key) => objects.delete([key]));
  return {
    message: `median: write ${writeMs} ms, read ${readMs} ms, list ${listMs} ms, delete ${deleteMs} ms`,
    figures: { writeMs, readMs, listMs, deleteMs },
  };
}

async function throughput(objects: TemporaryPrefix): Promise<Measurement> {
  const bytes = randomBytes(LARGE_OBJECT_BYTES);
  const keys = Array.from({ length: LARGE_OBJECTS }, (_, index) => `large/${index}`);
  const rateOf = async (transfer: () => Promise<unknown>): Promise<number> =>
    Math.round((LARGE_OBJECTS * LARGE_OBJECT_BYTES * 1000) / (await elapsedMs(transfer)));
  const download = async (key: string): Promise<void> =>
    ensure(isEqual(await objects.get(key), bytes), "does not return a large object as it was uploaded");
  const write = await rateOf(() => putAll(objects, keys, bytes));
  const read = await rateOf(() => Promise.all(keys.map(download)));
  return {
    message: `${LARGE_OBJECTS} parallel requests: write ${bytesText(write)}/s, read ${bytesText(read)}/s`,
    figures: { writeBytesPerSecond: write, readBytesPerSecond: read },
  };
}

export const BEHAVIOUR_CHECKS: readonly Check[] = [
  { name: "consistency", run: consistency },
  { name: "ranges", run: ranges },
  { name: "checksums", run: checksums },
  { name: "order", run: order },
  { name: "pagination", run: pagination, isLarge: true },
  { name: "latency", run: latency },
  { name: "throughput", run: throughput, isLarge: true },
];
