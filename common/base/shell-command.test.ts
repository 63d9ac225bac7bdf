import { execFileSync } from "node:child_process";
import { expect, test } from "@jest/globals";
import { printable } from "./printable.ts";
import { shellCommand, withClusterOptions } from "./shell-command.ts";

function argumentsOf(command: string): string[] {
  const script = `tidemark() { printf '%s\\0' "$@"; }; ${command}`;
  return execFileSync("bash", ["-c", script], { encoding: "utf8" }).split("\0").slice(0, -1);
}

test("a shell passes each word unchanged, and a terminal sees no control character", () => {
  const words = ["plain", "", "it's $HOME", "a\\b", "\u0003\necho 'é' \\n", "\u001b[201~1", "\u202e"];
  const command = shellCommand(words);
  expect(printable(command)).toBe(command);
  expect(argumentsOf(command)).toEqual(words);
});

test("a name with NUL is not cut to another name", () => {
  expect(argumentsOf(shellCommand(["billing\0x"]))).toEqual(["billing\\0x"]);
});

test("cluster options are added only to the commands that lack and accept them", () => {
  const complete = "`tidemark topics show --data x`, `tidemark set-aside --help`, `tidemark up --recover`, `kubectl`";
  expect(withClusterOptions(`${complete}, \`tidemark topics show\``, ["--data", "a b"])).toBe(
    `${complete}, \`tidemark topics show --data 'a b'\``,
  );
});
