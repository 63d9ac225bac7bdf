import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "@jest/globals";
import type { Command } from "commander";
import { applyProfile } from "./profiles/apply-profile.ts";
import { DESTRUCTIVE_COMMANDS } from "./profiles/destructive-commands.ts";
import { ProfileFiles } from "./profiles/profile-files.ts";
import { confirmIfProtected } from "./profiles/protection.ts";
import { program } from "./program.ts";

/** The commands that only read or add, or whose change loses nothing. The console's dialogs ask themselves. */
const HARMLESS = {
  "": ["status", "produce", "consume", "doctor", "perf", "port-forward", "console"],
  topics: ["list", "show", "create"],
  configs: ["show"],
  groups: ["list", "show"],
  transactions: ["list", "show", "hanging"],
  "set-aside": ["list", "export"],
  reassign: ["plan", "status"],
  brokers: ["reinstate"],
  users: ["list", "create"],
  acls: ["list"],
  quotas: ["list"],
  tenants: ["list"],
  schemas: ["list", "show", "register", "check", "copy", "usage"],
  backup: ["list", "verify", "pin", "restore-topic"],
  mirror: ["status", "wait-group", "verify"],
};

const commandsOf = (parent: Command, prefix = ""): [string, Command][] =>
  parent.commands.flatMap((one) => [[prefix + one.name(), one], ...commandsOf(one, `${prefix}${one.name()} `)]);

const commandsWith = (flag: string): string[] =>
  commandsOf(program())
    .flatMap(([name, { options }]) => (options.some(({ long }) => long === flag) ? [name] : []))
    .sort();

let home: string;
beforeAll(() => {
  home = mkdtempSync(path.join(tmpdir(), "protection-"));
  const files = new ProfileFiles({ XDG_CONFIG_HOME: home });
  files.write("prod", { bootstrap: "p:1", protected: true });
  files.write("staging", { bootstrap: "s:1" });
});
afterAll(() => rmSync(home, { recursive: true }));

/** Runs the checks that precede a command's action, while TIDEMARK_PROFILE is `prod`. JSON output never asks. */
async function check(line: string): Promise<void> {
  const [root, words] = [program(), [...line.split(" "), "--json"]];
  for (const [, command] of commandsOf(root)) {
    command.action(() => {
      applyProfile(command, { XDG_CONFIG_HOME: home, TIDEMARK_PROFILE: "prod" });
      return confirmIfProtected(command, words);
    });
  }
  await root.parseAsync(words, { from: "user" });
}

test("every command that accepts a profile is listed as destructive or as harmless", () => {
  const harmless = Object.entries(HARMLESS).flatMap(([group, names]) => names.map((one) => `${group} ${one}`.trim()));
  expect([...harmless, ...Object.keys(DESTRUCTIVE_COMMANDS)].sort()).toEqual(commandsWith("--profile"));
});

test("exactly the destructive commands accept --yes", () => {
  expect(commandsWith("--yes")).toEqual(Object.keys(DESTRUCTIVE_COMMANDS).sort());
});

test.each([
  "topics delete t",
  "topics delete t --profile prod",
  "records copy a b",
  "schemas delete s",
  "schemas compatibility --set NONE",
  "schemas compatibility s --unset",
  "reassign elect --unclean",
  "brokers demote 1 --force",
  "acls add u read --topic t --deny",
  "mirror return-group g --from a:1 --execute",
])("in a script, a protected profile requires --yes for %s", async (line) => {
  await expect(check(line)).rejects.toThrow("profile prod is protected; add --yes");
  await check(`${line} --yes`);
});

test.each([
  "topics delete t --profile staging",
  "topics delete t --bootstrap other:1",
  "topics create t",
  "groups reset g --topic t --to end --dry-run",
  "schemas compatibility",
  "reassign elect",
])("%s needs no confirmation", async (line) => {
  await expect(check(line)).resolves.toBeUndefined();
});
