import { writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { shellWord } from "#base/shell-command.ts";
import { type CommandResult, Run } from "#testing/tidemark.ts";
import { accessOf } from "../../package/cluster-credentials.ts";
import { customResource } from "../harness/custom-resource.ts";
import { LiveSite } from "../harness/live-site.ts";

const site = new LiveSite();

beforeAll(async () => {
  const owned = (kind: string, name: string, spec: object = {}) =>
    customResource(kind, { name }, { clusterRef: { name: "shop" }, ...spec });
  const security = { listeners: [{ port: 9092, authentication: {} }], authorization: {} };
  const resources = [
    customResource("Cluster", { name: "shop" }, { replicas: 1, storage: { size: "1Gi" }, ...security }),
    owned("Topic", "orders", { partitions: 2 }),
    owned("Topic", "archive", { config: { "retention.ms": "-1" } }),
    owned("Topic", "prices", { config: { "cleanup.policy": "compact" } }),
    owned("Topic", "empty"),
    owned("User", "ops"),
  ];
  const file = path.join(site.folder, "cluster.yaml");
  writeFileSync(file, resources.map((resource) => JSON.stringify(resource)).join("\n---\n"));
  await site.started("-f", file);
  for (const topic of ["orders", "archive", "prices"]) await site.produce(topic, ["key:value"]);
});
afterAll(() => site.dispose());

const configs = (line: string): Promise<CommandResult> => site.told("configs", ...line.split(" "));
const shown = async (topic: string): Promise<string> => (await configs(`show --topic ${topic}`)).out;

test.each([
  ["set --topic orders retention.ms=3600000", "records older than 1h in topic orders"],
  ["set --topic orders --json retention.bytes=5000", "the oldest records beyond 5.0 kB per partition in topic orders"],
  ["set --topic orders cleanup.policy=compact", "all but the latest record of each key in topic orders"],
  ["unset --topic archive retention.ms", "records older than 7d in topic archive"],
  ["unset --topic prices cleanup.policy", "records older than 7d in topic prices"],
  ["set --broker all log.retention.ms=3600000", "records older than 1h in topic orders"],
  ["set --broker all log.cleaner.delete.retention.ms=1000", "tombstones older than 1s in topic prices"],
])("in a script, configs %s requires --yes", async (line, records) => {
  expect(await configs(line)).toEqual({
    code: 1,
    out: "",
    err: `tidemark: nothing was changed, because this change can delete ${records}; add --yes to apply it\n`,
  });
});

test.each([
  "set --topic empty retention.ms=1000 cleanup.policy=compact,delete",
  "set --topic orders retention.ms=700000000 segment.ms=1000",
  "set --topic prices retention.ms=1000",
  "set --topic archive cleanup.policy=delete",
  "unset --topic archive retention.bytes",
  "set --broker all log.retention.ms=-1",
])("configs %s endangers no record, and needs no confirmation", async (line) => {
  expect(await configs(line)).toMatchObject({ code: 0 });
});

test("an invalid change is rejected before any confirmation", async () => {
  expect((await configs("set --topic orders retention.ms=1000 segment.ms=soon")).err).toContain("must be an integer");
});

test("--yes applies the change", async () => {
  expect(await configs("set --topic orders retention.ms=7200000 --yes")).toMatchObject({ code: 0, err: "" });
  expect(await shown("orders")).toContain("7200000");
});

const WARNING = "This change can delete records older than 1h in topic archive. Apply it?";
const env = { XDG_CONFIG_HOME: path.join(site.folder, "config") };
const onLinux = process.platform === "linux" ? test : test.skip;

/** `script` of util-linux gives the command a pseudo-terminal. */
async function answered(answer: string, args: readonly string[], question = WARNING): Promise<number | null> {
  const line = [process.execPath, "cli/main.ts", "configs", ...args].map(shellWord).join(" ");
  const log = path.join(site.folder, "typescript");
  const run = new Run(["-qec", line, log], { command: { file: "script", args: [] }, env });
  await run.says("[y/N] ");
  run.process.stdin!.write(answer);
  expect(run.out).toContain(`${question} [y/N] `);
  return run.exit();
}

onLinux("on a terminal, only the answer yes applies the change", async () => {
  const args = ["set", "--topic", "archive", "retention.ms=3600000", "--data", site.folder];
  for (const answer of ["\n", "no\n", "\x04", "\x03"]) expect(await answered(answer, args)).not.toBe(0);
  expect(await shown("archive")).not.toContain("3600000");
  expect(await answered("y\n", args)).toBe(0);
  expect(await shown("archive")).toContain("3600000");
});

onLinux("a protected profile asks once, whether or not records are endangered", async () => {
  const file = path.join(site.folder, "client.properties");
  const profile = ["prod", "--bootstrap", site.clusterFile().brokers[0]!.kafka, "--command-config", file];
  expect(await new Run(["profiles", "set", ...profile, "--protected"], { env }).told()).toMatchObject({ code: 0 });
  const set = (value: string): string[] => ["set", "--topic", "archive", `retention.ms=${value}`, "--profile", "prod"];
  const question = "The profile is protected. Change retention.ms for --topic archive?";
  expect(await answered("no\n", set("-1"), question)).toBe(1);
  expect(await answered("y\n", set("-1"), question)).toBe(0);
  expect(await answered("y\n", set("3600000"))).toBe(0);
});

test("a user who cannot see whether topics have records must confirm a shorter retention", async () => {
  const { username, password, mechanism } = accessOf(path.join(site.folder, "client.properties")).users["ops"]!;
  const file = path.join(site.folder, "ops.properties");
  const jaas = `ScramLoginModule required username="${username}" password="${password}";`;
  writeFileSync(file, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=${mechanism}\nsasl.jaas.config=${jaas}\n`);
  const asOps = (line: string): Promise<CommandResult> => configs(`${line} --command-config ${file}`);
  await site.command(["acls", "add", "ops", "alter-configs", "--topic", "empty"]);
  await site.command(["acls", "add", "ops", "alter-configs", "--on-cluster"]);
  await site.command(["acls", "add", "ops", "describe", "--on-cluster"]);

  expect((await asOps("set --topic empty retention.bytes=5000")).err).toMatch(/check is incomplete.*add --yes/);
  expect((await asOps("set --broker all log.retention.bytes=5000")).err).toMatch(/topics that you may not describe/);
  expect(await asOps("set --topic empty retention.ms=-1")).toMatchObject({ code: 0 });
  expect(await asOps("set --broker all log.retention.bytes=-1")).toMatchObject({ code: 0 });
});
