import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { ArbitraryRecords, type RecordContents } from "#base/testing/arbitrary-records.ts";
import { seededRandom } from "#base/testing/seeded-random.ts";
import { TopicReader } from "../../client/consumer/topic-reader.ts";
import { TopicProducer } from "../../client/producer/topic-producer.ts";
import { recordsRoutes } from "../../console/server/records/routes.ts";
import { ConsoleSite } from "./harness.ts";
import { RouteCaller } from "./route-caller.ts";

const PARTITIONS = 2;
const LARGEST_VALUE_BYTES = 1_048_500;

let site: ConsoleSite;
let api = "";

async function run(args: readonly string[], input?: string): Promise<string> {
  const { code, out, err } = await site.run([...args, "--data", site.folder], input).told();
  expect([code, code === 0 ? "" : err]).toEqual([0, ""]);
  return out;
}

const createTopic = (topic: string): Promise<string> =>
  run(["topics", "create", topic, "--partitions", String(PARTITIONS), "--config", "retention.ms=-1"]);

/** Bytes become Latin-1 text, which is compared much faster. */
const comparable = ({ timestampMs, key, value, headers }: RecordContents): unknown[] => [
  timestampMs,
  ...[key, value, ...headers.flat()].map((bytes) => bytes?.toString("latin1") ?? null),
];

/** The records of each partition. */
async function stored(topic: string): Promise<unknown[][]> {
  const partitions = Array.from({ length: PARTITIONS }, (): unknown[] => []);
  await site.admin.call(async (kafka) => {
    const reader = new TopicReader(kafka, { topic, from: "the cluster", isCommittedOnly: true, warn: () => {} });
    await reader.read(await reader.cursors({ kind: "beginning" }, { partition: null, follows: false }), {
      isOver: () => false,
      async onRecords(records) {
        for (const record of records) {
          const contents = { ...record, timestampMs: Number(record.timestampMs) } as RecordContents;
          partitions[record.partition]!.push(comparable(contents));
        }
      },
    });
  });
  return partitions;
}

async function registerJsonSchema(subject: string): Promise<Buffer> {
  const response = await fetch(`${api}/subjects/${subject}/versions`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ schemaType: "JSON", schema: "{}" }),
  });
  const prefix = Buffer.alloc(5);
  prefix.writeInt32BE(((await response.json()) as { id: number }).id, 1);
  return prefix;
}

let expected: unknown[][] = [];

beforeAll(async () => {
  site = await ConsoleSite.start({ brokers: 1, args: ["--http-port", "0", "--schemas"] });
  api = site.clusterFile().brokers[0]!.api!;
  await createTopic("source");
  const [keyId, valueId] = [await registerJsonSchema("source-key"), await registerJsonSchema("source-value")];
  const arbitrary = new ArbitraryRecords(seededRandom(1));
  const withId = (id: Buffer): Buffer => Buffer.concat([id, Buffer.from(arbitrary.json())]);
  const largest = (value: string): RecordContents => ({
    timestampMs: 1,
    key: null,
    value: Buffer.from(value),
    headers: [],
  });
  const partitions = [
    [
      ...Array.from({ length: 500 }, () => arbitrary.next()),
      largest("\x01".repeat(LARGEST_VALUE_BYTES)),
      largest(`[${"1, ".repeat(LARGEST_VALUE_BYTES / 3 - 1)}1]`),
    ],
    // `consume` decodes these records.
    Array.from({ length: 500 }, (_, at) => ({
      ...arbitrary.next(),
      ...(at % 3 === 0 ? {} : { key: withId(keyId) }),
      ...(at % 3 === 1 ? {} : { value: withId(valueId) }),
    })),
  ];
  const producer = await TopicProducer.connected(site.access, { topic: "source", acks: -1, compression: "none" });
  await producer.leaders();
  for (const [partition, records] of partitions.entries()) {
    for (const record of records) await producer.send(partition, [{ ...record, partition }]);
  }
  await producer.close();
  expected = partitions.map((records) => records.map(comparable));
}, 120_000);

afterAll(() => site.dispose());

test.each(["json", "text", "binary"])("the HTTP API stores its export in format %s byte for byte", async (format) => {
  await createTopic(format);
  const body = await (await fetch(`${api}/topics/source/records?format=${format}`)).text();
  const headers = { "content-type": "application/x-ndjson" };
  const response = await fetch(`${api}/topics/${format}/records?format=${format}`, { method: "POST", headers, body });
  expect(await response.text()).not.toContain("error_code");
  expect(await stored(format)).toEqual(expected);
});

test.each(["utf8", "hex", "base64"])("produce stores the output of consume in %s byte for byte", async (encoding) => {
  await createTopic(encoding);
  const encodings = encoding === "utf8" ? [] : ["--key-encoding", encoding, "--value-encoding", encoding];
  const lines = await run(["consume", "source", "--format", "json", ...encodings]);
  expect(lines.includes('"valueSchema":{')).toBe(encoding === "utf8");
  await run(["produce", encoding, "--format", "json", ...encodings], lines);
  expect(await stored(encoding)).toEqual(expected);
});

test("produce stores the console's export byte for byte", async () => {
  await createTopic("console");
  const server = new RouteCaller(recordsRoutes, site.access);
  const query = { topic: "source", partitions: null, isCommittedOnly: true, filter: null };
  const events = await server
    .stream("records.export", { ...query, extent: { kind: "all" } })
    .finally(() => server.close());
  await run(
    ["produce", "console", "--format", "json"],
    events.map((event) => ("text" in event ? event.text : "")).join(""),
  );
  expect(await stored("console")).toEqual(expected);
});
