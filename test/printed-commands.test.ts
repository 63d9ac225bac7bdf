/* The commands in the product's messages, parsed as the command line parses them. Runbooks: test/drill/. */
import { globSync, readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { commandAt, leafCommands, pathOf } from "../cli/conventions/command-tree.ts";
import { parse, program } from "../cli/program.ts";
import { stripped } from "./tidy/source.ts";

const cwd = path.join(import.meta.dirname, "..");
const read = (file: string): string => readFileSync(path.join(cwd, file), "utf8");

/** These name commands in help texts and tables, or have their own test. */
const NOT_ADVICE = /\.test\.ts$|\/testing\/|\/command\.ts$|^cli\/(completion|conventions|kafka-)|^operator\/resources/;

/** The value of an expression. Users choose names, and a name may look like an option. */
function valueOf(expression: string): string {
  if (/topic|group|user|owner|name\b|names\[/i.test(expression)) return "-x";
  if (expression === "partitioner") return "java";
  if (expression === "resourceOption") return "--topic=-x";
  return expression.includes("level") ? "FULL" : "1";
}

/** The source without comments, and with each string that is written in pieces as one. */
const sources = globSync("{broker,cli,client,common,console,controller,mirror,operator}/**/*.{ts,tsx}", { cwd })
  .filter((file) => !NOT_ADVICE.test(file))
  .map((file) => ({ file, text: read(file) }))
  .filter(({ text }) => /tidemark |kubectl |helm |shellCommand|commandFor/.test(text))
  .map(({ file, text }) => ({ file, code: stripped(text, { keepStrings: true }).replaceAll(/["`]\s*\+\s*["`]/g, "") }));

const wordsOfText = (line: string): string[] =>
  line
    .replaceAll(/\$\{[^}]*\}/g, valueOf)
    .replaceAll(/\b(N|ID|OFFSET)\b/g, "1")
    .split(" ");

/** The elements of an array literal. A spread stands for words that this test cannot know. */
const wordsOfArray = (elements: string): string[] =>
  (elements.match(/(?:\([^()]*\)|[^,])+/g) ?? [])
    .map((element) => element.trim())
    .map((element) => (/^\.{3}.*\}=\$\{/.test(element) ? '"key=value"' : element))
    .filter((element) => element !== "" && !element.startsWith("..."))
    .map((element) => (/^["`]/.test(element) ? wordsOfText(element.slice(1, -1)).join(" ") : valueOf(element)));

const ARRAY = String.raw`\[((?:\[[^\]]*\]|[^[\]])*)\]`;
const BUILT = new RegExp(String.raw`(?:shellCommand|commandFor)\((?=\[\s*")${ARRAY}(?:,\s+${ARRAY}|,\s+[a-z])?`, "g");

/** Commands in backticks, and calls of `shellCommand`, whose second list may have any names. */
function commandsIn(code: string): string[][] {
  const written = code.replaceAll("\\`", "`").matchAll(/`tidemark ([a-z][^`\n]*)`/g);
  const built = code
    .matchAll(BUILT)
    .map(([all, words = "", names]) => [
      ...wordsOfArray(words),
      ...(all.endsWith("]") ? wordsOfArray(names ?? "") : ["names"]).map(() => "name"),
    ]);
  return [...written.map(([, line = ""]) => wordsOfText(line)), ...built];
}

/** Messages that only name a command, which the reader must complete from its help. */
const NAMED_ONLY = ["profiles set", "store check"];

async function problemOf(words: readonly string[]): Promise<string | null> {
  const root = program();
  const command = commandAt(root, words);
  const isBare = pathOf(command).length === words.length;
  if (isBare && (command.commands.length > 0 || NAMED_ONLY.includes(words.join(" ")))) return null;
  let problem: string | null = null;
  Object.assign(root.configureOutput(), { writeOut() {}, writeErr: (text: string) => (problem = text.trim()) });
  for (const leaf of leafCommands(root)) leaf.action(() => {});
  // Commander prints its error before it throws, and also throws after the help.
  await parse(root, words).catch((error: Error & { code?: string }) => {
    if (!error.code?.startsWith("commander.")) problem ??= error.message;
  });
  return problem;
}

test.each(["topic-list", "topics lisst", "topics list --nothing", "acls add", "topics delete ${topic}"])(
  "a message with `tidemark %s` would be found",
  async (line) => expect(await problemOf(commandsIn(`"run \`tidemark ${line}\`"`)[0]!)).not.toBeNull(),
);

test("every `tidemark` command in a message is accepted, also with a name that starts with a dash", async () => {
  const commands = sources.flatMap(({ file, code }) => commandsIn(code).map((words) => ({ file, words })));
  expect(commands.length).toBeGreaterThan(150);
  const problems: string[] = [];
  for (const [line, same] of Map.groupBy(commands, ({ words }) => words.join(" "))) {
    const problem = await problemOf(same[0]!.words);
    if (problem !== null) problems.push(...same.map(({ file }) => `${file}: ${line}: ${problem}`));
  }
  expect(problems).toEqual([]);
});

test("messages have `tidemark` commands in backticks, where the options that select the cluster are added", () => {
  const bare = sources.flatMap(({ file, code }) =>
    (code.match(/(?:\b(?:run|see|use|with) |\()tidemark [a-z]+/gi) ?? []).map((text) => `${file}: ${text}`),
  );
  expect(bare).toEqual([]);
});

test("every kubectl and helm command in a message, a runbook or the chart's notes names its namespace", () => {
  const pages = globSync(["docs/runbooks/*.md", "charts/tidemark/templates/NOTES.txt"], { cwd });
  const commands = [...sources, ...pages.map((file) => ({ file, code: read(file) }))].flatMap(({ file, code }) =>
    Array.from(code.matchAll(/(?:^ *|`|\| )((?:kubectl|helm) [^`#|\n]+)/gm), ([, line]) => `${file}: ${line}`),
  );
  expect(commands.length).toBeGreaterThan(60);
  const hasNamespace = / (-n|--namespace|-A|--all-namespaces)\b|kubectlSelectorOf/;
  const needsNone = /kubectl (config|get --raw)|helm (package|pull|test:)/;
  expect(commands.filter((line) => !hasNamespace.test(line) && !needsNone.test(line))).toEqual([]);
});
