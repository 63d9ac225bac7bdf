import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { afterAll, expect, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { FakeRegistry, withSchemaId } from "../../../client/schemas/testing/fake-registry.ts";
import type { RecordFilter, RecordRow } from "../../api/records.ts";
import { storedBatch } from "./testing/stored-log.ts";
import { type ViewerSchemas, WorkerPool } from "./worker-pool.ts";

const pool = new WorkerPool(null);
afterAll(() => pool.close());

function scan(
  owner: object,
  filter: RecordFilter | null,
  { workers = pool, value = "a" as string | Buffer, schemas = null as ViewerSchemas | null } = {},
) {
  const pieces = [{ partition: 2, batches: storedBatch(40, [value]), aborted: [] }];
  const windows = [{ partition: 2, from: 40, to: 41, pieces, matchesMax: 10 }];
  const settings = {
    topic: "t",
    filter,
    isBackward: false,
    output: { columns: [] },
    isCommittedOnly: true,
    countsSurplus: false,
  };
  return workers.run({ kind: "scan", ...settings, windows }, { owner, schemas, signal: new AbortController().signal });
}

test("endless filters of one owner leave a worker for other owners, and end with the pool", async () => {
  const digits = "[0,1,2,3,4,5,6,7,8,9]";
  const endless = { kind: "cel", source: `${`${digits}.all(a, `.repeat(12)}true${")".repeat(12)}` } as const;
  const greedy = {};
  const outcomes: string[] = [];
  const stuck = Array.from({ length: 4 }, () =>
    scan(greedy, endless).catch((error: Error) => void outcomes.push(error.message)),
  );
  const { scanned } = await scan({}, null);
  expect(scanned[0]?.steps[0]?.match).toMatchObject({ offset: 40, value: { text: "a" } });
  expect(outcomes).toEqual([]);
  pool.close();
  await Promise.all(stuck);
  expect(outcomes).toEqual(stuck.map(() => "the console is stopping"));
});

test("a job uses the registry's rotated credentials", async () => {
  await using registry = await FakeRegistry.start();
  const settings = { ...registry.settings, authorization: "Bearer old" };
  const workers = new WorkerPool(settings);
  const decodeWithNewSchema = async () => {
    const value = withSchemaId(registry.add({ schema: '"int"' }), [2]);
    const requests = registry.requests.length;
    while (registry.requests.length === requests) await scan({}, null, { workers, value });
  };
  await decodeWithNewSchema();
  settings.authorization = "Bearer new";
  await decodeWithNewSchema();
  workers.close();
  expect(registry.requests.map(({ authorization }) => authorization)).toEqual(["Bearer old", "Bearer new"]);
});

test("the main thread requests the schemas of an external registry, because a worker may lack CPU time", async () => {
  await using registry = await FakeRegistry.start();
  const workers = new WorkerPool(registry.settings);
  const value = withSchemaId(registry.add({ schema: '"int"' }), [2]);
  let mainThreadRequests = 0;
  const count = () => {
    mainThreadRequests++;
  };
  subscribe("http.client.request.start", count);
  while (registry.requests.length === 0) await scan({}, null, { workers, value });
  unsubscribe("http.client.request.start", count);
  workers.close();
  expect(mainThreadRequests).toBe(1);
});

test("a worker serves a schema of the built-in registry only to the viewer that loaded it", async () => {
  const workers = new WorkerPool(null);
  const value = withSchemaId(1, [84]);
  const shownTo = async (schemas: ViewerSchemas | null): Promise<string> => {
    for (;;) {
      const match = (await scan({}, null, { workers, value, schemas })).scanned[0]?.steps[0]?.match ?? null;
      if (match !== null) return (match as RecordRow).value.text;
    }
  };
  const reader: ViewerSchemas = { viewerId: 1, load: async () => ({ format: "Avro", texts: ['"int"'], names: [""] }) };
  const stranger: ViewerSchemas = { viewerId: 2, load: () => Promise.reject(new TidemarkError("REFUSED", "denied")) };
  const shown = [await shownTo(reader), await shownTo(stranger), await shownTo(null), await shownTo(reader)];
  workers.close();
  expect(shown).toEqual(["42", value.toString("hex"), value.toString("hex"), "42"]);
});
