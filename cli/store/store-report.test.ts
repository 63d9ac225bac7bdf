import { createHash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { DirectoryStore } from "#adapters/object-store/directory-store.ts";
import { type ObjectStore, ObjectStoreError, type ObjectStoreFailure } from "#ports/object-store.ts";
import { CONTENT } from "./behaviour-checks.ts";
import { checkStore } from "./store-report.ts";

let directory: string;
let real: ObjectStore;

beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), "tidemark-check-"));
  writeFileSync(path.join(directory, "existing"), "a user's object");
  real = new DirectoryStore({ kind: "directory", path: directory });
});
afterEach(() => rmSync(directory, { recursive: true }));

/** Checks the directory with some calls replaced. */
async function checked(faults: Partial<ObjectStore>, { isQuick = true, signal = new AbortController().signal } = {}) {
  const store = Object.assign(new DirectoryStore({ kind: "directory", path: directory }), faults);
  const { passed, checks } = await checkStore(store, { kind: "gcs", isQuick, signal });
  const failures = checks.filter(({ result }) => result === "failed").map(({ name, message }) => `${name}: ${message}`);
  return { passed, failures, keys: (await real.list("")).objects.map(({ key }) => key) };
}

const failing = (reason: ObjectStoreFailure) => (): Promise<never> =>
  Promise.reject(new ObjectStoreError(reason, reason));
const denied = failing("AccessDenied");

test("a suitable store passes, and keeps only the objects that it had", async () => {
  expect(await checked({})).toEqual({ passed: true, failures: [], keys: ["existing"] });
});

test("each missing permission is named", async () => {
  expect((await checked({ put: denied, delete: denied })).failures).toEqual([
    "write: requires storage.objects.create: AccessDenied",
    "delete: requires storage.objects.delete: AccessDenied",
  ]);
});

test("wrong credentials are one failure", async () => {
  const { failures } = await checked({ list: denied, put: denied, get: denied, delete: denied });
  expect(failures).toEqual(["list: AccessDenied"]);
});

test("nothing is uploaded to a missing bucket", async () => {
  const { failures, keys } = await checked({ list: failing("BucketNotFound"), delete: denied });
  expect({ failures, keys }).toEqual({ failures: ["list: BucketNotFound"], keys: ["existing"] });
});

test("without the permission to delete, one object remains, and the report has its prefix", async () => {
  const { failures, keys } = await checked({ delete: denied });
  expect(keys).toHaveLength(2);
  expect(failures.at(-1)).toContain(`cleanup: delete the objects under ${path.dirname(keys[1]!)}/`);
});

test.each([
  ["versions", "warning", true],
  ["objects", "failed", false],
] as const)("a lock on %s has the result %s", async (locked, result, passed) => {
  const policies = {
    prefix: "",
    lifecycle: denied,
    isVersioned: (upload: () => Promise<string>) => upload().then(() => false),
    softDeleteDays: denied,
    retention: () => Promise.resolve(locked),
  };
  const report = await checkStore(real, { kind: "gcs", isQuick: true, signal: new AbortController().signal, policies });
  expect([report.passed, report.checks.at(-2)]).toMatchObject([passed, { name: "retention", result }]);
  expect((await real.list("")).objects).toHaveLength(1);
});

const md5 = createHash("md5").update(CONTENT).digest();

test.each<[string, Partial<ObjectStore>]>([
  ["ignores the start of a list", { list: (prefix) => real.list(prefix) }],
  ["does not list every key", { list: () => real.list("") }],
  ["does not list an object", { list: () => real.list("none") }],
  ["does not return the requested range", { get: (key) => real.get(key) }],
  [
    "keeps an upload that does not match",
    { put: (key, body) => real.put(key, { ...body, md5, chunks: () => [CONTENT] }) },
  ],
  [
    "does not return what was uploaded last",
    {
      put: async (key, body) => {
        if ((await real.get(key)) === null) await real.put(key, body);
      },
    },
  ],
])("a store that %s fails, and is cleaned up", async (fault, faults) => {
  const failures = expect.arrayContaining([expect.stringContaining(fault)]);
  expect(await checked(faults)).toEqual({ passed: false, failures, keys: ["existing"] });
});

test("an upload whose response is lost is deleted", async () => {
  const result = await checked({ put: (key, body) => real.put(key, body).then(failing("Unavailable")) });
  expect(result).toEqual({ passed: false, failures: ["write: Unavailable"], keys: ["existing"] });
});

test("an interrupted check does not pass, and deletes the uploads that were in flight", async () => {
  const interruption = new AbortController();
  const put: ObjectStore["put"] = (key, body) => {
    if (key.endsWith("pages/0/100")) interruption.abort();
    return real.put(key, body);
  };
  const result = await checked({ put }, { isQuick: false, signal: interruption.signal });
  expect(result).toEqual({ passed: false, failures: [], keys: ["existing"] });
});
