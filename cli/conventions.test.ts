import { globSync, readFileSync } from "node:fs";
import path from "node:path";
import { describe, expect, test } from "@jest/globals";
import { type Command, CommanderError, type Option } from "commander";
import { clusterArguments } from "./client/cluster-arguments.ts";
import { tableOf } from "./completion/candidates.ts";
import { COMMON_VALUES } from "./completion/common-values.ts";
import { isDeclaredConflict, withFollowableAdvice } from "./conventions/advice.ts";
import { commandAt, connectionOptionsOf, leafCommands, pathOf } from "./conventions/command-tree.ts";
import { argumentsIn, EXAMPLES, examplesOf } from "./conventions/examples.ts";
import { helpText } from "./conventions/help.ts";
import { HINTS, withOwnSpellings } from "./kafka-spellings.ts";
import { parse, program } from "./program.ts";
import { flagsIn, optionOf, subcommandOf } from "./terminal/command-options.ts";

const root = program();
// The commands share this object.
Object.assign(root.configureOutput(), { writeErr() {} });
const leaves = leafCommands(root);
const groups = [root, ...root.commands.filter(({ commands }) => commands.length > 0)];
const named = (commands: readonly Command[]): [string, Command][] =>
  commands.map((command) => [["tidemark", ...pathOf(command)].join(" "), command]);

/** Parses the arguments, but runs no command. */
async function outcomeOf(args: readonly string[]): Promise<{ command: Command | null; out: string; err: string }> {
  const fresh = program();
  const outcome = { command: null as Command | null, out: "", err: "" };
  Object.assign(fresh.configureOutput(), {
    writeOut: (text: string) => (outcome.out += text),
    writeErr: (text: string) => (outcome.err += text),
  });
  for (const leaf of leafCommands(fresh)) leaf.action(() => void (outcome.command = leaf));
  await parse(fresh, args).catch((error: unknown) => {
    if (!(error instanceof CommanderError)) throw error;
  });
  return outcome;
}

async function parsed(args: readonly string[]): Promise<Command> {
  const { command, err } = await outcomeOf(args);
  expect(err).toBe("");
  return command!;
}

describe.each(named([...groups, ...leaves]))("the help of `%s`", (_, command) => {
  test("fits the terminal, and has every option", () => {
    for (const columns of [60, 80, 120]) {
      const text = helpText(command, columns);
      const lines = text.split("\n").filter((line) => !line.includes("  # "));
      expect(lines.filter(({ length }) => length > columns)).toEqual([]);
      expect(command.options.filter(({ flags }) => !text.includes(`\n  ${flags}`))).toEqual([]);
    }
  });

  test("lists the connection options last, and has an example", () => {
    const text = helpText(command, undefined);
    const listed = text.match(/(?<=^ {2})-[^\s,]+/gm)!.map((flag) => optionOf(command, flag)?.long ?? flag);
    const connection = connectionOptionsOf(command).filter((option) => command.options.includes(option));
    expect(listed.slice(listed.length - connection.length)).toEqual(connection.map(({ long }) => long));
    expect(text).toMatch(/\nExamples:\n {2}\S/);
  });
});

describe.each(named(leaves))("`%s`", (_, leaf) => {
  const [example = []] = examplesOf(leaf).map(argumentsIn);

  test("accepts its examples, also as the help of a narrow terminal prints them", async () => {
    const printed = helpText(leaf, 60).split("\nExamples:\n")[1]!.replaceAll("\\\n", "").trimEnd().split("\n");
    expect(printed.map(argumentsIn)).toEqual(examplesOf(leaf).map(argumentsIn));
    for (const line of printed) expect(pathOf(await parsed(argumentsIn(line)))).toEqual(pathOf(leaf));
  });

  test("accepts its connection options before each word of its name", async () => {
    if (connectionOptionsOf(leaf).length === 0) return;
    const expected = (await parsed([...example, "--profile", "up"])).opts();
    for (const at of pathOf(leaf).keys()) {
      expect((await parsed(example.toSpliced(at, 0, "--profile", "up"))).opts()).toEqual(expected);
    }
  });

  test("says which option to omit, if a message suggests one that conflicts with it", () => {
    const pairs = leaf.options.flatMap((given) => leaf.options.map((other): [Option, Option] => [given, other]));
    for (const [given, suggested] of pairs.filter(isDeclaredConflict)) {
      const command = commandAt(program(), pathOf(leaf));
      command.setOptionValueWithSource(given.attributeName(), "x", "cli");
      const advice = `use ${suggested.long}`;
      expect(withFollowableAdvice(command, advice)).toBe(`${advice}; with ${suggested.long}, omit ${given.long}`);
    }
  });

  test("suggests only its own options in place of those of Kafka's tools", () => {
    for (const flag of Object.keys(HINTS)) {
      try {
        withOwnSpellings(root, [...example, flag]);
      } catch (error) {
        const [, ...suggested] = flagsIn((error as CommanderError).message.replaceAll(/`.*?`/g, ""));
        expect(suggested.filter((one) => optionOf(leaf, one) === undefined)).toEqual([]);
      }
    }
  });
});

test("every example and every list of values belongs to a command", () => {
  expect(leaves.flatMap(examplesOf).sort()).toEqual(EXAMPLES.toSorted());
  const syntaxes = leaves.flatMap(({ options }) => options.map(({ flags }) => flags));
  expect(Object.keys(COMMON_VALUES).filter((syntax) => !syntaxes.includes(syntax))).toEqual([]);
});

test("completion offers values for every option whose help names a choice", () => {
  const rows = tableOf(root, (candidates) => (candidates.length === 0 ? "none" : "some"));
  const withValues = rows.find(({ statement }) => statement === "some")!.positions;
  const missing = named(leaves).flatMap(([name, { options }]) =>
    options
      .filter((one) => one.required && (one.argChoices ?? /\b(beginning|key-value|BACKWARD)\b/.test(one.description)))
      .map(({ long }) => `${name} ${long}`)
      .filter((position) => !withValues.includes(position)),
  );
  expect(missing).toEqual([]);
});

test.each([
  ["--help", "out", /^Usage: tidemark \[options\].*\nCommands:\n.*\nConnection options/s],
  ["--profile p topics create -h", "out", /^Usage: tidemark topics create .*\nOptions:\n {2}--partitions/s],
  ["help topics", "out", /^Usage: tidemark topics /],
  ["--data d topics", "err", /^Usage: tidemark topics /],
  ["--data d topicz list", "err", /^tidemark: unknown command 'topicz'/],
  ["--data d up", "err", /^tidemark: the options of `tidemark up` must follow `up`\n$/],
  ["--bootstrap a:1 status", "err", /^tidemark: unknown option '--bootstrap'/],
  ["consume t --property print.key=true", "err", /: use --format\n$/],
  ["quotas set --entity-type users", "err", /: use --user, --client-id or --ip\n$/],
] as const)("`tidemark %s` prints to std%s", async (line, stream, expected) => {
  expect(await outcomeOf(line.split(" "))).toMatchObject({
    out: "",
    err: "",
    [stream]: expect.stringMatching(expected),
  });
});

test.each([
  "--bootstrap=a:1 topics list",
  "--bootstrap-server a:1 topics --list",
  "topics --bootstrap a:1 list",
  "topics --bootstrap a:1 t --describe",
])("`tidemark %s` selects the brokers", async (line) => {
  expect((await parsed(line.split(" "))).opts()).toMatchObject({ bootstrap: "a:1" });
});

describe("advice", () => {
  const LIST = "see `tidemark topics list`";

  test.each([
    ["topics show t", LIST, LIST],
    ["topics show t --bootstrap a:1 --json", LIST, "see `tidemark topics list --bootstrap a:1`"],
    ["--profile prod consume t --schema-registry u", LIST, "see `tidemark topics list --profile prod`"],
    ["consume t --data $&", LIST, "see `tidemark topics list --data '$&'`"],
    ["up --data d --store s", "see `tidemark status`", "see `tidemark status --data d`"],
    ["backup remove --store s3://b?sig=x", "`tidemark backup list`", "`tidemark backup list --store 's3://b?***'`"],
    ["brokers demote 1 --bootstrap a:1", "`tidemark status`", "`tidemark status` (with --data or --cluster)"],
    ["brokers demote 1 --cluster c --command-config f", "`tidemark status`", "`tidemark status --cluster c`"],
    ["perf --data d", "`tidemark topics delete -- -t`", "`tidemark topics delete --data d -- -t`"],
    ["status --cluster c --context x", "`tidemark perf --cluster n/c`", "`tidemark perf --cluster n/c --context x`"],
    ["perf --data d", "`tidemark up`, `tidemark acls`", "`tidemark up`, `tidemark acls`"],
    ["perf --data d", "`tidemark status --data d`", "`tidemark status --data d`"],
    ["perf --context p/h:1/u@d", "`tidemark perf`", "`tidemark perf --context p/h:1/u@d`"],
    ["schemas list --auth-file me:pw", "`tidemark schemas list`", "`tidemark schemas list --auth-file FILE`"],
    ["perf --data d", "`tidemark users renew '` -- --data'`", "`tidemark users renew '` -- --data' --data d`"],
    ["produce t --data d", `not "${LIST}"; ${LIST}`, `not "${LIST}"; see \`tidemark topics list --data d\``],
    ["produce t --data d", "value.`tidemark status` is missing", "value.`tidemark status` is missing"],
    ["produce t --data d", 'not "use --bootstrap"', 'not "use --bootstrap"'],
    ["schemas list --bootstrap a:1", "pass it with --url", "pass it with --url; with --url, omit --bootstrap"],
    ["schemas list --profile p", "pass it with --url", "pass it with --url; with --url, omit --profile"],
    ["consume t --group g", "use --partition 0", "use --partition 0; with --partition, omit --group"],
    ["consume t --json", "use --format value", "use --format value; with --format, omit --json"],
    ["consume t --from 1", "--offset replaces --from", "--offset replaces --from"],
  ])("after `%s`, %s becomes %s", async (line, message, expected) => {
    expect(withFollowableAdvice(await parsed(line.split(" ")), message)).toBe(expected);
  });

  test("on standard output names the profile, and not its options", () => {
    const options = { data: "d", profile: "p", commandConfig: "f" };
    expect(clusterArguments(options)).toEqual(["--profile", "p"]);
    expect(clusterArguments({ ...options, cluster: "c" })).toEqual(["--profile", "p", "--command-config", "f"]);
  });

  const repository = path.join(import.meta.dirname, "..");
  const sources = globSync("{broker,cli,client,common,controller,mirror,operator}/**/*.ts", { cwd: repository })
    .filter((file) => !/\.test\.ts$|\/testing\//.test(file))
    .map((file) => {
      const code = readFileSync(path.join(repository, file), "utf8").replaceAll(/^\s*(\/\*|\*|\/\/).*/gm, "");
      return { file, code: code.replaceAll("\\`", "`") };
    });

  /** The commands whose messages a file has: those of its directory's name, or else all. */
  function commandsOf(file: string): Command[] {
    const [, name = ""] = /^(?:cli\/)?([a-z-]+)/.exec(file) ?? [];
    // Profiles apply to all commands.
    return name === "profiles" ? leaves : leafCommands(subcommandOf(root, name) ?? root);
  }

  /** Options of other programs, and of `tidemark up` in the directories of other commands. */
  const FOREIGN =
    /^cli\/(kafka-|container\/|completion\/|backup\/(options|own-backups)|console\/up-main|port-forward\/client-files)/;

  test("names only options of the commands that print it", () => {
    const unknown = sources
      .filter(({ file }) => /^(cli|client|mirror)\//.test(file) && !FOREIGN.test(file))
      .flatMap(({ file, code }) => {
        const sentences = code
          .replaceAll(/`(tidemark|kubectl|kafka-\S+) [^`]*`/g, "")
          .match(/(?<=[a-z,;:] )--[a-z-]+\b(?![-$])/g);
        const isUnknown = (flag: string): boolean => commandsOf(file).every((command) => !optionOf(command, flag));
        return (sentences ?? []).filter(isUnknown).map((flag) => `${file}: ${flag}`);
      });
    expect(unknown).toEqual([]);
  });
});
