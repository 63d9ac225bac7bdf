/* Runs docs/how-to/recipes.md in order. */
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, jest, test } from "@jest/globals";
import { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { brokerAccess } from "../../cli/client/broker-access.ts";
import { rejectRecords } from "../harness/clients/reject-records.ts";
import { root } from "../harness/root.ts";

jest.setTimeout(120_000);

const cwd = mkdtempSync(path.join(tmpdir(), "recipes-"));
const env = { ...process.env, PATH: `${path.join(root, "node_modules/.bin")}:${process.env["PATH"]}` };
const page = readFileSync(path.join(root, "docs/how-to/recipes.md"), "utf8");
let up: Run;

const shell = async (script: string): Promise<string> =>
  (await promisify(execFile)("bash", ["-euc", script], { cwd, env })).stdout;
const recipe = (heading: string, text = page): string =>
  /```sh\n([^]*?)```/.exec(text.split(`## ${heading}\n`)[1]!)![1]!;
const offsetsReadByGroup = (): Promise<string> =>
  shell("tidemark consume orders --group billing --until-end --format %o,");
const ORDER = { id: "a1", amountCents: 1250 };

beforeAll(async () => {
  symlinkSync(path.join(root, "examples"), path.join(cwd, "examples"));
  const options = "--schemas --brokers 1 --port 0 --http-port 0 --until-stdin-ends".split(" ");
  up = new Run(["up", "--data", path.join(cwd, "tidemark-data"), ...options]);
  await up.says("ready in");
});

afterAll(async () => {
  up.process.stdin?.end();
  await up.exit();
  rmSync(cwd, { recursive: true, force: true });
});

test("Avro records are produced with their schema", async () => {
  await shell(recipe("Produce Avro"));
  const record = JSON.parse(await shell("tidemark consume orders --group billing --until-end --json"));
  expect(record).toMatchObject({ value: ORDER, valueSchema: { name: "shop.Order" } });
});

test("a group continues after a poison record, which is saved", async () => {
  await shell("printf 'poison\\nnext\\n' | tidemark produce orders");
  await shell(recipe("Skip a poison record"));
  expect(JSON.parse(await shell("cat poison.jsonl"))).toMatchObject({ value: "poison" });
  expect(await offsetsReadByGroup()).toBe("2,");
});

test("a group that is reset to yesterday reads today's records again", async () => {
  await shell(recipe("Reset a group to yesterday"));
  expect(await offsetsReadByGroup()).toBe("0,1,2,");
});

test("only the selected records are replayed", async () => {
  await shell(recipe("Replay a range"));
  const original = await shell("tidemark consume orders --max 1 --value-encoding hex");
  expect(await shell("tidemark consume orders-retry --value-encoding hex")).toBe(original);
});

test("dead letters with contents are replayed, but not those without contents or of another topic", async () => {
  const guide = readFileSync(path.join(root, "docs/how-to/dead-letters.md"), "utf8");
  await shell(`${recipe("Set up a dead-letter topic", guide)}
    tidemark configs set --topic dlq.mailers max.message.bytes=1000
    tidemark configs set --group mailers share.auto.offset.reset=earliest
    for topic in mails faxes; do
      tidemark topics create $topic --partitions 1
      printf '%s\\n%02000d\\n' $topic 0 | tidemark produce $topic
    done`);
  const access = await brokerAccess({ data: path.join(cwd, "tidemark-data") });
  for (const topic of ["mails", "faxes"]) await rejectRecords(access, { group: "mailers", topic, count: 2 });
  access.close();
  const letterCount = async (): Promise<number> =>
    (await shell(recipe("Read dead letters", guide))).split("Offset rejected by client.").length - 1;
  await until("every record has a dead letter", async () => (await letterCount()) === 4);
  await shell(recipe("Replay dead letters"));
  expect(await shell("tidemark consume mails --offset 2")).toBe("mails\n");
});

test("an emptied topic has no records", async () => {
  await shell(recipe("Empty a topic"));
  expect(await shell("tidemark consume orders")).toBe("");
});

test("a large record is accepted only after the limit is raised", async () => {
  const produce = "printf '%03000000d\\n' 0 | tidemark produce orders";
  await expect(shell(produce)).rejects.toThrow("exceeds the limit");
  await shell(`${recipe("Raise the message size")}${produce}`);
  expect(Number(await shell("tidemark consume orders | wc -c"))).toBe(3_000_001);
});

test("a load test prints latency percentiles", async () => {
  const guide = readFileSync(path.join(root, "docs/how-to/sizing.md"), "utf8");
  const command = recipe("Run a load test", guide).replace("12000", "500").replace("2m", "1s");
  expect(await shell(command)).toMatch(/p99/i);
});
