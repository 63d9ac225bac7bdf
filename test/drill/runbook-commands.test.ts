import { globSync, readFileSync } from "node:fs";
import { expect, test } from "@jest/globals";
import { program } from "../../cli/program.ts";
import { commandsIn } from "./advice.ts";

const commands = globSync("docs/runbooks/*.md").flatMap((file) => commandsIn(readFileSync(file, "utf8")));

test.each([...new Set(commands)])("a runbook's command has valid arguments and selects the cluster: %s", (text) => {
  const root = program();
  const clusters: unknown[] = [];
  for (const command of root.commands.flatMap((one) => (one.commands.length === 0 ? one : one.commands))) {
    command.action(() => void clusters.push(command.opts()["cluster"]));
  }
  const filled = text.replace(/ [<>] .*/, "").replaceAll(/\b(N|BROKER|ID,ID,ID)\b/g, "1");
  root.parse(filled.split(" ").slice(1), { from: "user" });
  expect(clusters).toEqual([expect.any(String)]);
});
