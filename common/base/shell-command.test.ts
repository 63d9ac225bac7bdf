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

test("names precede the options, unless one looks like an option", () => {
  expect(shellCommand(["topics", "show", "--json"], ["a b"])).toBe("tidemark topics show 'a b' --json");
  expect(shellCommand(["topics", "show", "--json"], ["-a"])).toBe("tidemark topics show --json -- -a");
});

test.each([
  ["`tidemark topics show -- --data`", "`tidemark topics show --data d -- --data`"],
  ["`tidemark users renew 'a` --data b'`", "`tidemark users renew 'a` --data b' --data d`"],
  ["`tidemark status`, `tidemark acls`", "`tidemark status --data d`, `tidemark acls`"],
  ['not "see `tidemark topics list`"', 'not "see `tidemark topics list`"'],
])("with cluster options, %s becomes %s", (text, expected) => {
  expect(withClusterOptions(text, ["--data", "d"])).toBe(expected);
});

test("`tidemark status` gets no option that it rejects", () => {
  expect(withClusterOptions("`tidemark status`", ["--bootstrap", "a:1"])).toBe("`tidemark status`");
});
