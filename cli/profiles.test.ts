import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, jest, test } from "@jest/globals";
import { targetText } from "./client/confirmation.ts";
import { applyProfile } from "./profiles/apply-profile.ts";
import { profileOf } from "./profiles/profiles.ts";
import { program } from "./program.ts";
import { clusterRegistry } from "./schemas/with-registry.ts";

/** Stored files, which later versions must still read. */
const STORED = {
  prod: '{"bootstrap":"p:1","commandConfig":"/p","schemaRegistry":"https://r","schemaRegistryAuthFile":"/r"}',
  staging: '{"cluster":"kafka/events","kubeconfig":"/k","context":"staging"}',
  local: '{"data":"/d"}',
  file: '{"commandConfig":"/f"}',
  guarded: '{"bootstrap":"p:1","protected":true}',
  misspelt: '{"bootstrp":"p:1"}',
  empty: "{}",
  cut: '{"data',
};

let home: string;
beforeAll(() => {
  home = mkdtempSync(path.join(tmpdir(), "profiles-"));
  const directory = path.join(home, "tidemark/profiles");
  mkdirSync(directory, { recursive: true });
  for (const [name, text] of Object.entries(STORED)) writeFileSync(path.join(directory, `${name}.json`), text);
});
afterAll(() => rmSync(home, { recursive: true }));

/** The options that a profile adds to this command line, while TIDEMARK_PROFILE is `prod`. */
function added(line: string): object {
  const root = program();
  let entries: [string, unknown][] = [];
  for (const command of root.commands.flatMap((one) => [one, ...one.commands])) {
    command.action(() => {
      const before = { ...command.opts() };
      applyProfile(command, { XDG_CONFIG_HOME: home, TIDEMARK_PROFILE: "prod" });
      entries = Object.entries(command.opts()).filter(([key, value]) => key !== "profile" && value !== before[key]);
    });
  }
  root.parse(line.split(" "), { from: "user" });
  return Object.fromEntries(entries);
}

test.each<[string, object]>([
  ["consume t", JSON.parse(STORED.prod)],
  ["status --profile staging", JSON.parse(STORED.staging)],
  ["topics list --profile local", { data: "/d", isDataNamed: true }],
  ["topics list --profile prod --command-config mine", { bootstrap: "p:1" }],
  ["consume t --schema-registry https://other", { bootstrap: "p:1", commandConfig: "/p" }],
  ["schemas list", { url: "https://r", authFile: "/r" }],
  ["schemas copy --from https://other", { to: "https://r", toAuthFile: "/r" }],
  ["schemas copy --from https://a --to https://b", {}],
  ["schemas list --url https://other", {}],
  ["topics list --bootstrap other:1", {}],
  ["backup list --store s", {}],
  ["up", {}],
])("a profile's credentials go only to the profile's own servers: %s", (line, expected) => {
  expect(added(line)).toEqual(expected);
});

test.each([
  ["topics list --profile prd", "profile prd does not exist; available: cut, empty"],
  ["topics list --profile ", "a profile name must"],
  ["topics list --profile ../prod", "a profile name must"],
  ["topics list --profile misspelt", "unknown field bootstrp"],
  ["topics list --profile empty", "selects no cluster"],
  ["topics list --profile cut", "is not a JSON object"],
  ["topics list --profile prod --data d", "cannot be used with --data"],
  ["topics list --profile staging --context prod", "cannot be used with --context"],
  ["topics list --profile file --command-config other", "omit that option"],
  ["topics list --command-config other", "may select different clusters"],
  ["status", "`status` does not support"],
])("a command with a profile never falls back to another cluster: %s", (line, message) => {
  expect(() => added(line)).toThrow(message);
});

test.each([
  { bootstrap: "alice:hunter2@p:1" },
  { bootstrap: "p:1", schemaRegistry: "https://alice:hunter2@r" },
  { bootstrap: "p:1", schemaRegistry: "https://r", schemaRegistryAuthFile: "alice:hunter2" },
])("a secret is neither stored nor quoted: %j", async (options) => {
  await expect(profileOf(options)).rejects.toThrow(/^--(?!.*hunter2)/);
});

test("a profile stores the current context and namespace, and a confirmation names the context", async () => {
  const kubeconfig = path.join(home, "kubeconfig");
  const contexts = [{ name: "eu", context: { cluster: "c", namespace: "kafka" } }];
  const clusters = [{ name: "c", cluster: { server: "https://127.0.0.1:1" } }];
  writeFileSync(kubeconfig, JSON.stringify({ "current-context": "eu", contexts, clusters }));
  const options = { cluster: "events", kubeconfig: path.relative(".", kubeconfig) };
  expect(await profileOf(options)).toEqual({ cluster: "kafka/events", kubeconfig, context: "eu" });
  const text = await targetText({ name: "Cluster kafka/events" }, { ...options, data: "d", profile: "prod" });
  expect(text).toBe("Cluster kafka/events (profile prod, context eu)");
});

test("a profile stores the file of KUBECONFIG that defines its context", async () => {
  const [first, second] = [path.join(home, "first"), path.join(home, "second")];
  const contextsOf = (name: string): object[] => [{ name, context: { cluster: "c" } }];
  const clusters = [{ name: "c", cluster: { server: "https://127.0.0.1:1" } }];
  writeFileSync(first, JSON.stringify({ contexts: contextsOf("split") }));
  writeFileSync(second, JSON.stringify({ contexts: contextsOf("default"), clusters }));
  const env = jest.replaceProperty(process, "env", { KUBECONFIG: [first, second].join(path.delimiter) });
  try {
    expect(await profileOf({ cluster: "events", context: "default" })).toMatchObject({ kubeconfig: second });
    await expect(profileOf({ cluster: "events", context: "split" })).rejects.toThrow("needs several files");
  } finally {
    env.restore();
  }
});

test("a profile without a registry gets the command that adds one, and keeps its other options", async () => {
  const env = jest.replaceProperty(process, "env", { XDG_CONFIG_HOME: home });
  const access = clusterRegistry({ data: home, bootstrap: "p:1", profile: "guarded" }, "--url");
  env.restore();
  await expect(access).rejects.toThrow(
    "`tidemark profiles set guarded --bootstrap p:1 --schema-registry URL --protected`; " +
      "a secure cluster needs an https",
  );
});
