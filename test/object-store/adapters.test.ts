import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "@jest/globals";
import { openObjectStore } from "#adapters/object-store/open-store.ts";
import { TidemarkError } from "#base/errors.ts";
import type { ObjectStoreSettings } from "#contract/object-store-settings.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import { probeStore } from "#ports/object-store-probe.ts";
import { bodyOf } from "../../broker/remote/format/object-body.ts";
import { type S3Server, STORE_ENV } from "../harness/object-store/s3-server.ts";
import { startAzurite } from "../harness/object-store/azurite.ts";
import type { Emulator } from "../harness/object-store/emulator.ts";
import { installFakeGcs, startFakeGcs } from "../harness/object-store/fake-gcs.ts";
import { startTestServer } from "../harness/object-store/test-server.ts";

const root = mkdtempSync(path.join(tmpdir(), "tidemark-store-"));
const PROBE = { clusterId: "cluster", name: "one" };
let server: S3Server;
let azurite: Emulator;
let gcs: Emulator;
let store: ObjectStore;
let count = 0;

await installFakeGcs();
beforeAll(async () => {
  server = await startTestServer(path.join(root, "server"));
  azurite = await startAzurite(path.join(root, "azurite"));
  gcs = await startFakeGcs(path.join(root, "gcs"));
}, 900_000);
beforeEach(() => void Object.assign(process.env, STORE_ENV, azurite.env, gcs.env));
afterEach(() => store.close());
afterAll(async () => {
  await Promise.all([server?.stop(), azurite?.stop(), gcs?.stop()]);
  rmSync(root, { recursive: true, force: true });
});

function newDirectory(): ObjectStoreSettings & { kind: "directory" } {
  const directory = path.join(root, `directory-${++count}`);
  mkdirSync(directory);
  return { kind: "directory", path: directory };
}

const keysOf = async (prefix: string, after?: string) =>
  (await store.list(prefix, { after })).objects.map(({ key }) => key);
const put = (key: string, text = key) => store.put(key, bodyOf(Buffer.from(text)));

describe.each([
  ["a directory", newDirectory],
  ["an S3 server", () => server.settings(`prefix/${++count}`)],
  ["Azurite", () => azurite.settings(`prefix/${++count}`)],
  ["fake-gcs-server", () => gcs.settings(`prefix/${++count}`)],
])("%s", (_, settings) => {
  beforeEach(async () => {
    store = await openObjectStore(settings());
  });

  test("passes the probe, which leaves no object", async () => {
    await probeStore(store, PROBE);
    expect(await keysOf("")).toEqual([]);
  });

  test("returns an object that was uploaded in chunks, whole and in ranges", async () => {
    const bytes = randomBytes(5 * 2 ** 20 + 3);
    const chunks = () => [bytes.subarray(0, 70_000), bytes.subarray(70_000)];
    await store.put("a/b", { ...bodyOf(bytes), chunks });
    const read = async (position: number, sizeBytes: number) => (await store.get("a/b", { position, sizeBytes }))!;
    expect(bytes.equals((await store.get("a/b"))!)).toBe(true);
    expect(bytes.subarray(69_999, 2_069_999).equals(await read(69_999, 2_000_000))).toBe(true);
    expect(bytes.subarray(-2).equals(await read(bytes.length - 2, 100))).toBe(true);
    expect((await read(bytes.length + 1, 100)).length).toBe(0);
  });

  test("a missing object is null, and deleting it is no error", async () => {
    await put("a/b");
    await store.delete(["a/b", "a/never"]);
    expect(await store.get("a/b")).toBeNull();
    expect(await store.get("a/never", { position: 1, sizeBytes: 1 })).toBeNull();
  });

  test("rejects an upload that does not match its MD5, and keeps nothing of it", async () => {
    const body = { ...bodyOf(Buffer.from("right")), chunks: () => [Buffer.from("wrong")] };
    await expect(store.put("a", body)).rejects.toMatchObject({ name: "ObjectStoreError" });
    expect(await keysOf("")).toEqual([]);
  });

  test("an upload whose body fails rejects with that error, and leaves no object", async () => {
    const bytes = randomBytes(200_000);
    const failure = new TidemarkError("LOG_CORRUPT", "a batch is damaged");
    function* chunks() {
      yield bytes.subarray(0, 100_000);
      throw failure;
    }
    await expect(store.put("a", { ...bodyOf(bytes), chunks })).rejects.toBe(failure);
    expect(await keysOf("")).toEqual([]);
  });

  test("lists by prefix in ascending order, and continues after a key", async () => {
    const keys = ["p/1/m/a", "p/1/m/b", "p/1/s/a", "p/10/m/a", "p/2/m/a", "q/1"];
    for (const key of keys.toReversed()) await put(key);
    expect(await keysOf("p/")).toEqual(keys.slice(0, 5));
    expect(await keysOf("p/1/")).toEqual(keys.slice(0, 3));
    expect(await keysOf("p/1/m/b")).toEqual(["p/1/m/b"]);
    expect(await keysOf("p/", "p/1/m/a")).toEqual(keys.slice(1, 5));
    expect(await keysOf("p/", "p/1/m/aa")).toEqual(keys.slice(1, 5));
    expect(await keysOf("p/", "p/2/m/a")).toEqual([]);
    expect(await keysOf("none/")).toEqual([]);
  });

  test("a list of more than 1,000 objects comes in pages", async () => {
    const keys = Array.from({ length: 1003 }, (_, index) => `p/${index % 2}/${index}`).sort();
    for (let at = 0; at < keys.length; at += 50) await Promise.all(keys.slice(at, at + 50).map((key) => put(key)));
    const first = await store.list("p/");
    expect(first.isTruncated).toBe(true);
    const listed = first.objects.map(({ key }) => key);
    expect([...listed, ...(await keysOf("p/", listed.at(-1)))]).toEqual(keys);
  });

  test("lists the size of an object that was replaced, and the same time in every list", async () => {
    await put("a", "first");
    await put("a", "replaced");
    const { objects } = await store.list("");
    expect(objects).toMatchObject([{ key: "a", sizeBytes: 8 }]);
    expect(objects[0]!.modifiedMs).toBeGreaterThan(0);
    await store.get("a");
    expect((await store.list("a")).objects).toEqual(objects);
  });

  test("a closed store rejects calls", async () => {
    store.close();
    await expect(store.get("a")).rejects.toMatchObject({ reason: "Unavailable" });
  });
});

test("a directory that is not mounted is an error, not an empty store, and is not created", async () => {
  const settings = newDirectory();
  store = await openObjectStore(settings);
  rmSync(settings.path, { recursive: true });
  for (const call of [() => store.get("a/b"), () => store.list("a/"), () => put("a/b"), () => store.delete(["a"])]) {
    await expect(call()).rejects.toMatchObject({ reason: "BucketNotFound" });
  }
});

test("deleting the last object of a directory removes the directory", async () => {
  const settings = newDirectory();
  store = await openObjectStore(settings);
  await put("a/b/c");
  await store.delete(["a/b/c"]);
  expect(readdirSync(settings.path, { recursive: true })).toEqual(["~uploads"]);
});

test("the probe names a missing bucket", async () => {
  store = await openObjectStore({ ...server.settings(), bucket: "missing" });
  await expect(probeStore(store, PROBE)).rejects.toMatchObject({ reason: "BucketNotFound" });
});

test.each([
  ["Azurite", () => azurite],
  ["fake-gcs-server", () => gcs],
])("a missing bucket of %s is an error, not an empty store", async (_, emulator) => {
  store = await openObjectStore({ ...emulator().settings(), bucket: "missing" });
  for (const call of [() => store.get("a/b"), () => store.list("a/"), () => put("a/b"), () => store.delete(["a"])]) {
    await expect(call()).rejects.toMatchObject({ reason: "BucketNotFound" });
  }
});

test("the probe names wrong credentials, without repeating them", async () => {
  process.env["AWS_SECRET_ACCESS_KEY"] = "wrong-secret";
  store = await openObjectStore(server.settings());
  const error = await probeStore(store, PROBE).catch((thrown) => thrown);
  expect(error.reason).toBe("AccessDenied");
  expect(error.message).not.toMatch(/wrong-secret|GK0|\n/);
});
