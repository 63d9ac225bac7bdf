import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { addressOf } from "../../client/network/dial.ts";
import { offsetsOnLeader } from "../../client/topic-metadata.ts";
import { recordsRoutes } from "../../console/server/records/routes.ts";
import { ConsoleSite } from "./harness.ts";
import { RouteCaller } from "./route-caller.ts";

/** Each batch is one block. At the rate limit, the second one takes longer than the console's five empty responses. */
const VALUE = "x".repeat(300_000);
const BYTES_PER_SECOND = 100_000;
const EARLIEST_LOCAL = -4n;

let store: string;
let site: ConsoleSite;
let server: RouteCaller;

beforeAll(async () => {
  store = mkdtempSync(path.join(tmpdir(), "tidemark-store-"));
  const config = { "remote.storage.enable": "true", "local.retention.ms": "1" };
  const tiered = { partitions: 1, replicationFactor: 1, config };
  site = await ConsoleSite.start({
    brokers: 1,
    topics: { searched: tiered, small: tiered },
    args: ["--store", store, "--http-port", "0"],
    config: {
      "log.retention.check.interval.ms": "100",
      "remote.log.manager.task.interval.ms": "100",
      "remote.log.manager.fetch.max.bytes.per.second": String(BYTES_PER_SECOND),
    },
  });
  server = new RouteCaller(recordsRoutes, site.access);
  for (const key of ["a", "b"]) await site.write("searched", [{ key, value: VALUE }]);
  for (const key of ["a", "b"]) await site.write("small", [{ key, value: "v" }]);
  const partitions = ["searched", "small"].map((topic) => ({ topic, partition: 0 }));
  const query = { partitions, timestamp: EARLIEST_LOCAL, isCommittedOnly: false };
  await until(async () => {
    const found = await site.admin.call((kafka) => offsetsOnLeader(kafka, addressOf(site.access.brokers[0]!), query));
    return found.every(({ offset }) => offset === 2n);
  });
});

afterAll(async () => {
  server.close();
  await site.dispose();
  rmSync(store, { recursive: true });
});

test("the console, the command and the HTTP API read records that are only in the object store", async () => {
  const record = await server.call("records.describe", { topic: "small", partition: 0, offset: 1 });
  expect(record).toMatchObject({ key: { text: "b" } });
  expect(await site.consume("small")).toEqual(["a:v", "b:v"]);
  const response = await fetch(`${site.clusterFile().brokers[0]!.api}/topics/small/records`);
  expect((await response.text()).trim().split("\n")).toHaveLength(2);
});

test("a search waits for a slow download, and skips no offsets", async () => {
  const query = { topic: "searched", partitions: null, isCommittedOnly: false, filter: null };
  const input = { ...query, extent: { kind: "all" }, isNewestFirst: false, columns: [], limit: 10 } as const;
  const events = await server.stream("records.read", input);
  expect(events.flatMap(({ notes }) => notes)).toEqual([]);
  expect(events.flatMap(({ rows }) => rows).map(({ offset }) => offset)).toEqual([0, 1]);
});
