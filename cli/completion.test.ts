import { execFileSync } from "node:child_process";
import { expect, test } from "@jest/globals";
import { bashScript } from "./completion/bash.ts";
import { quoted } from "./completion/candidates.ts";
import { program } from "./program.ts";

const script = bashScript(program());

function completed(line: string): string {
  const words = ["tidemark", ...line.split(" ")].map(quoted);
  const typed = `tidemark ${line.replaceAll(/ ([:=]) /g, "$1")}`;
  const input = `${script}
env() { printf '%s\\n' dev arn:aws:a arn:aws:b; }
COMP_LINE=${quoted(typed)} COMP_POINT=${typed.length}
COMP_WORDS=(${words.join(" ")}) COMP_CWORD=${words.length - 1}
_tidemark tidemark ${words.at(-1)} ${words.at(-2)}
printf %s "\${COMPREPLY[*]}"`;
  return execFileSync("bash", ["--norc"], { input, encoding: "utf8" });
}

test.each([
  ["top", "topics"],
  ["topics cr", "create"],
  ["consumer-groups describe billing --js", "--json"],
  ["topics create list --repl", "--replication-factor"],
  ["topics list -o ", "table json"],
  ["topics list --output = j", "json"],
  ["groups reset billing --dry-run --top", "--topic"],
  ["groups reset billing --to -", ""],
  ["consume orders --offset ", "beginning end"],
  ["consume orders --format k", "key-value"],
  ["consume orders --format =", "value key-value json"],
  ["schemas compatibility --set FU", "FULL FULL_TRANSITIVE"],
  ["topics create orders --config cleanup", "cleanup.policy="],
  ["--prof", "--profile"],
  ["--data groups top", "topics"],
  ["--bootstrap a : 1 topics --data = list cr", "create"],
  ["--context ", "dev arn:aws:a arn:aws:b"],
  ["status --context = arn : a", "aws:a aws:b"],
  ["completion ", "bash zsh fish"],
])("bash completes `%s` with `%s`", (line, expected) => {
  expect(completed(line)).toBe(expected);
});
