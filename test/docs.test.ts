import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { handlers } from "../broker/handlers/table.ts";
import { program } from "../cli/program.ts";
import { kinds } from "../operator/ports/kubernetes.ts";
import { commandLinePage, leavesOf } from "./crds/command-line.ts";

const page = (name: string): string => readFileSync(path.join(import.meta.dirname, "../docs/reference", name), "utf8");

/** Rows of the tables of a page whose first cell is in backquotes, without the backquotes. */
const rowsOf = (text: string, heading: string): string[][] => {
  const [, section = ""] = text.split(`## ${heading}\n`);
  const [body = ""] = section.split("\n## ");
  return body
    .split("\n")
    .filter((line) => line.startsWith("| `"))
    .map((line) =>
      line
        .split("|")
        .slice(1, -1)
        .map((cell) => cell.trim().replaceAll("`", "")),
    );
};

test("docs/reference/protocol.md has every API key that is served, with the versions that are told to clients", () => {
  const rows = rowsOf(page("protocol.md"), "Supported APIs").map(([name, key, versions]) => [name, key, versions]);
  const served = handlers.map(({ api, advertised: { min, max } }) => [api.name, String(api.key), `${min}–${max}`]);
  expect(rows).toEqual(served.sort((a, b) => Number(a[1]) - Number(b[1])));
});

/** Quoted words that look like reasons but are not, such as field values. `pods.ts` has Kubernetes' own reasons. */
const noReasons = new Set([
  ...Object.keys(kinds),
  "True",
  "False",
  "Unknown",
  "Made",
  "Changed",
  "Pending",
  "ResizeError",
  "Infeasible",
  "LoadBalancer",
  "ClusterIP",
  "Gateway",
  "All",
  "Names",
  "Same",
  "Retain",
  "Enforce",
  "None",
  "Unschedulable",
  "ReplicaFailure",
  "NewReplicaSetAvailable",
  // The cause of a stalled move, which messages.md lists.
  "CopyPaused",
  // States of a tenant's storage, which tenant-usage.md lists.
  "Exceeded",
  "High",
  "Throttled",
  // States of a mirror's pod.
  "ContainerCreating",
  "CrashLoopBackOff",
  "OOMKilled",
  "PodInitializing",
  "PodScheduled",
  "Create",
]);

test("docs/reference/conditions.md explains every reason of a condition or an Event that reconcilers can give", () => {
  const folder = path.join(import.meta.dirname, "../operator/reconcilers");
  const sources = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter(
    (name) => /(?<!\.test)\.ts$/.test(name) && path.basename(name) !== "pods.ts" && !name.includes("testing/"),
  );
  const words = sources.flatMap((name) =>
    [...readFileSync(path.join(folder, name), "utf8").matchAll(/"([A-Z]+[a-z][A-Za-z]*)"/g)].map(
      ([, word = ""]) => word,
    ),
  );
  const reasons = [...new Set(words)].filter((word) => !noReasons.has(word)).sort();
  // One reason from each of the subdirectories cluster/, topic/ and user/.
  expect(reasons).toEqual(expect.arrayContaining(["AdminUserMissing", "PartitionsCannotShrink", "TooManyRights"]));
  const text = page("conditions.md");
  const isExplained = (reason: string): boolean =>
    [`\`${reason}\``, `| ${reason} |`].some((form) => text.includes(form));
  expect(reasons.filter((reason) => !isExplained(reason))).toEqual([]);
});

test("docs/reference/command-line.md names every command and every option of it", () => {
  const text = page("command-line.md");
  const sectionOf = (heading: string): string => text.split(`## ${heading}\n`)[1]?.split("\n## ")[0] ?? "";
  const everywhere = sectionOf("Selecting a cluster") + sectionOf("Output");
  const missing = program().commands.flatMap((command) => {
    const own = sectionOf(`\`tidemark ${command.name()}\``);
    const words = [command, ...command.commands].flatMap((one) => [
      ...(one === command ? [] : [`${command.name()} ${one.name()}`]),
      ...one.options.map(({ long }) => long ?? ""),
    ]);
    const isNamed = (word: string): boolean => own.includes(word) || everywhere.includes(word);
    return words.filter((word) => !isNamed(word)).map((word) => `${command.name()}: ${word}`);
  });
  expect(program().commands.length).toBeGreaterThan(5);
  expect(missing).toEqual([]);
});

test("docs/reference/command-line.md has the lists that `make crds` generates, and a section for each command", () => {
  const text = page("command-line.md");
  expect(commandLinePage(text)).toBe(text);
  const outdated = text.replace("  - `--if-exists`", "  - `--outdated`");
  expect(outdated).not.toBe(text);
  expect(commandLinePage(outdated)).toBe(text);
  expect(() => commandLinePage(text.replace("## `tidemark acls`", "## ACLs"))).toThrow("add it: ## `tidemark acls`");
  expect(() => commandLinePage(`${text}\n## \`tidemark gone\`\n`)).toThrow("remove it: ## `tidemark gone`");
});

test("docs/reference/command-line.md has an example for each command, and every example has valid arguments", () => {
  const blocks =
    page("command-line.md")
      .replaceAll("\\\n", "")
      .match(/(?<=^```sh\n).*?(?=^```)/gms) ?? [];
  // A command ends at a pipe, a redirection, a comment or the end of a substitution.
  const examples = blocks.join("").match(/(?<=(?:^|\| |\()tidemark )(?:'[^']*'|"[^"]*"|[^|<>#&)\n])+/gm) ?? [];
  const leaves = (root = program()) => root.commands.flatMap((command) => leavesOf(command));
  const withoutExample = new Set(leaves().map(({ name }) => name));
  for (const example of examples) {
    const root = program();
    for (const { name, command } of leaves(root)) command.action(() => void withoutExample.delete(name));
    const words = example.match(/(?:'[^']*'|"[^"]*"|\S)+/g)!.map((word) => word.replaceAll(/(['"])(.*?)\1/g, "$2"));
    root.parse(words, { from: "user" });
  }
  expect([...withoutExample]).toEqual([]);
});

/** Strings of the code, each as one even if it is written in pieces. */
function stringsOf(folder: string): string {
  const files = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((name) =>
    /(?<!\.test)\.ts$/.test(name),
  );
  const code = files.map((name) => readFileSync(path.join(folder, name), "utf8")).join("\n");
  return code.replaceAll(/["`]\s*\+\s*["`]/g, "");
}

test("docs/reference/conditions.md names no condition or reason that the code lacks", () => {
  const folders = ["broker", "common", "controller", "operator"];
  const code = folders.map((name) => stringsOf(path.join(import.meta.dirname, "..", name))).join("\n");
  const names = [...page("conditions.md").matchAll(/`([A-Z][a-z][A-Za-z]+)`/g)].map(([, name = ""]) => name);
  expect(names.length).toBeGreaterThan(200);
  // A name is a string, or the key of an object.
  const inCode = new Set(code.match(/(?<=")[A-Z]\w+(?=")|(?<= )[A-Z]\w+(?=:)/g));
  expect(names.filter((name) => !inCode.has(name))).toEqual([]);
});

test("docs/reference/messages.md quotes messages as the code writes them", () => {
  const folders = ["broker", "cli", "client", "common", "controller", "mirror", "operator"];
  const code = folders.map((name) => stringsOf(path.join(import.meta.dirname, "..", name))).join("\n");
  const quoted = page("messages.md")
    .split("\n")
    .filter((line) => line.startsWith("| `"))
    .flatMap((line) => [...(line.split(" | ")[0] ?? "").matchAll(/`([^`]+)`/g)].map(([, message = ""]) => message));
  // Between what differs from time to time: … and words in capitals.
  const pieces = quoted.flatMap((message) => message.split(/…|\b[A-Z]+(?:[/:][A-Z]+)*\b/));
  const whole = pieces.map((piece) => piece.replaceAll(/^[^\w]+|[^\w]+$/g, "")).filter(({ length }) => length > 8);
  expect(whole.length).toBeGreaterThan(50);
  expect(whole.filter((piece) => !code.includes(piece))).toEqual([]);
});
