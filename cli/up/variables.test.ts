import { expect, test } from "@jest/globals";
import { Command } from "commander";
import { networkOptions } from "./network-options.ts";
import { readVariables } from "./variables.ts";

function optionsOf(env: NodeJS.ProcessEnv, ...args: string[]): object {
  const command = new Command().option("--secure").action(() => {});
  for (const option of networkOptions()) command.addOption(option);
  readVariables(command, ["secure", "listeners", "console-port"], env);
  return command.parse(args, { from: "user" }).opts();
}

test("a variable sets its option unless the command line does", () => {
  const env = { TIDEMARK_LISTENERS: "A://:1, B://b:2", TIDEMARK_SECURE: "false" };
  expect(optionsOf(env)).toMatchObject({ listeners: [{ name: "A" }, { name: "B" }], secure: false });
  expect(optionsOf(env, "--listeners", "C://:3", "--secure")).toMatchObject({
    listeners: [{ name: "C" }],
    secure: true,
  });
});

test("empty variables and the service links of Kubernetes are ignored", () => {
  expect(optionsOf({ TIDEMARK_LISTENERS: "", TIDEMARK_CONSOLE_PORT: "tcp://192.0.2.1:80" })).toEqual({});
});

test("an invalid value is rejected with the variable's name", () => {
  expect(() => optionsOf({ TIDEMARK_SECURE: "ture" })).toThrow('TIDEMARK_SECURE="ture" is invalid');
  expect(() => optionsOf({ TIDEMARK_LISTENERS: "A://:1,a://:2" })).toThrow("must not list A twice");
});
