import { writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, beforeAll, expect, jest, test } from "@jest/globals";
import { LiveSite } from "../harness/live-site.ts";

jest.setTimeout(120_000);

const site = new LiveSite();
const FIRST_MS = 1_700_000_000_000;
const run = (line: string, input?: string) => site.run([...line.split(" "), "--data", site.folder], input).told();

async function outputOf(line: string, input?: string): Promise<string> {
  const result = await run(line, input);
  expect(result).toMatchObject({ code: 0 });
  return result.out;
}

async function errorOf(line: string): Promise<string> {
  const result = await run(line);
  expect(result).toMatchObject({ code: 1 });
  return result.err;
}

/** Creates a topic whose partition 1 has one batch of six records, a millisecond apart. */
async function fill(topic: string): Promise<void> {
  await outputOf(`topics create ${topic} --partitions 2 --config retention.ms=-1`);
  const records = Array.from({ length: 6 }, (_, n) => {
    return { key: `key-${n}`, value: `{"n":${n}}`, headers: { via: ["a", "b"] }, timestampMs: FIRST_MS + n };
  });
  await outputOf(
    `produce ${topic} --format json --partition 1`,
    records.map((one) => `${JSON.stringify(one)}\n`).join(""),
  );
}

beforeAll(async () => {
  await site.started("--brokers", "1", "--schemas");
  await fill("source");
});
afterAll(() => site.dispose());

test("consume combines an end with filters, and fails for a misspelt field", async () => {
  const selection = `--until-time ${FIRST_MS + 4} --search KEY --filter value.n%2==0`;
  expect(await outputOf(`consume source ${selection} --format %o`)).toBe("02");
  expect(await errorOf("consume source --filter value.m==1")).toContain("the filter failed for every record");
});

test("a group commits only printed records, also if the end is within a batch", async () => {
  expect(await errorOf("consume source --group g --until-end --format jsonl")).toContain("prints no field");
  expect(await errorOf("consume source --group g --until-end --search x")).toContain("cannot be used with --group");
  expect(await outputOf("consume source --group g --until-offset 2 --format %o")).toBe("01");
  expect(await outputOf("consume source --group g --until-end --format %o")).toBe("2345");
});

test("a copy between topics requires a partitioner, and writes only without --dry-run", async () => {
  await outputOf("topics create target --partitions 6 --config retention.ms=-1");
  const copy = "records copy source target --filter value.n>3 --keep-timestamps";
  expect(await errorOf(copy)).toContain("choose --partitioner");
  expect(await outputOf(`${copy} --partitioner java --dry-run`)).toContain("would copy 2 records");
  expect(await outputOf(`${copy} --partitioner librdkafka`)).toContain("copied 2 records");
  const lines = (await outputOf("consume target --format %p|%k|%v|%h|%T\\n")).trim().split("\n");
  expect(lines.sort()).toEqual([
    `1|key-4|{"n":4}|via=a,via=b|${FIRST_MS + 4}`,
    `3|key-5|{"n":5}|via=a,via=b|${FIRST_MS + 5}`,
  ]);
});

test("a copy within a topic keeps the partition and has new timestamps, so a deletion by time keeps it", async () => {
  await fill("own");
  expect(JSON.parse(await outputOf("records copy own own --json"))).toMatchObject({ selected: 6, copied: 6 });
  expect(await errorOf("records delete own --all")).toContain("add --yes");
  expect(await errorOf("records delete own --until-offset 9 --yes")).toContain("requires --partition");
  expect(await outputOf("records delete own --all --dry-run --yes")).toContain("would delete up to 12 records");
  await outputOf("records delete own --until-time -1h --yes");
  expect(await outputOf("consume own --partition 1 --format %o,")).toBe("6,7,8,9,10,11,");
  await outputOf("records delete own --all --yes");
  expect(await outputOf("consume own")).toBe("");
});

test("produce and the preview name the schema ids that the target's subject lacks", async () => {
  const file = path.join(site.folder, "int.avsc");
  writeFileSync(file, '"int"');
  await outputOf(`schemas register avro-value ${file}`);
  const produced = await run("produce avro", "\0\0\0\0\x01\x02\n\0\0\0\0\x07\x02\n");
  expect(produced).toMatchObject({ code: 0, err: expect.stringContaining("subject avro-value lacks schema id 7,") });
  expect((await run("records copy avro avro --dry-run")).err).toContain("subject avro-value lacks schema id 7,");
  expect(await outputOf("consume avro --filter value==1")).toBe("1\n");
});

test("the preview warns of records without a schema id if the target has a subject", async () => {
  const { err } = await run("records copy source avro --partitioner java --dry-run");
  expect(err).toMatch(/^[^\n]*subject avro-value exists, but values are written without a schema[^\n]*\n$/);
});

test("produce says that it has created a topic, and names the topic that was probably meant", async () => {
  expect((await run("produce sourec", "x\n")).err).toMatch(
    /sourec did not exist, .*\n.*if you meant source, .*topics delete sourec /,
  );
  expect((await run("produce sourec", "x\n")).err).toBe("");
});

test("consume warns of a new group whose name resembles that of another", async () => {
  const consume = (group: string) => run(`consume source --until-end --format %o --group ${group}`);
  expect((await consume("billing")).err).toBe("");
  expect((await consume("biling")).err).toContain("if you meant billing,");
});

test("produce explains that indented JSON is not one record", async () => {
  const explained = { err: expect.stringContaining("each line is a record") };
  const indented = '{\n  "value": "a"\n}\n';
  expect(await run("produce sourec", indented)).toMatchObject({ code: 0, ...explained });
  expect(await run("produce sourec --format json", indented)).toMatchObject({ code: 1, ...explained });
  expect(await run("produce avro --value-schema latest", indented)).toMatchObject({ code: 1, ...explained });
});
