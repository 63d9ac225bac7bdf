import { existsSync, readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { describe, expect, test } from "@jest/globals";
import { brokerListBreaks } from "./tidy/broker-lists.ts";
import * as checks from "./tidy/checks.ts";
import { circleBreaks } from "./tidy/circles.ts";
import { downloadBreaks } from "./tidy/downloads.ts";
import * as references from "./tidy/references.ts";
import { isPure } from "./tidy/layers.ts";
import { rowOwnerBreaks } from "./tidy/row-owners.ts";
import { importsOf, type SourceFile, stripped } from "./tidy/source.ts";
import { wordingBreaks } from "./tidy/wording.ts";

const root = path.resolve(import.meta.dirname, "..");
const notOurs = new Set(["node_modules", ".git", ".cache", "coverage", "dist", "tidemark-data"]);
const suffixes = /\.(?:tsx?|css|[cm]?js|json|md|yaml|yml|sh|xml|properties|txt|py|java|go|tpl|svg)$/;
const scripts = /(?:^|\/)(?:Makefile|tidemark|run|pre-commit)$/;

function filesIn(directory: string): string[] {
  return readdirSync(path.join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    if (notOurs.has(entry.name)) return [];
    const name = path.posix.join(directory, entry.name);
    if (entry.isDirectory()) return filesIn(name);
    return entry.isFile() ? [name] : [];
  });
}

const files: SourceFile[] = filesIn("")
  .filter((file) => suffixes.test(file) || scripts.test(file))
  .sort()
  .map((file) => ({ path: file, text: readFileSync(path.join(root, file), "utf8") }));
const sources = files.filter((file) => /\.tsx?$/.test(file.path));
const documents = files.filter((file) => file.path.endsWith(".md"));
const exists = (file: string): boolean => existsSync(path.join(root, file));
const file = (name: string, text: string): SourceFile[] => [{ path: name, text }];

describe("the repository", () => {
  test("is seen whole: a check that looks at nothing proves nothing", () => {
    expect(sources.length).toBeGreaterThan(15);
    expect(documents.length).toBeGreaterThan(2);
    expect(sources.flatMap(importsOf).length).toBeGreaterThan(30);
    expect(sources.every((source) => checks.layerOf(source.path) !== undefined)).toBe(true);
  });

  test("imports only what the table of layers allows", () => expect(checks.importBreaks(sources)).toEqual([]));
  test("keeps its pure files pure", () => expect(checks.purityBreaks(sources)).toEqual([]));
  test("schedules background work in one place", () => expect(checks.schedulingBreaks(sources)).toEqual([]));
  test("keeps the client and the mirror on their ports", () => expect(checks.portBreaks(sources)).toEqual([]));
  test("ships no Kafka client library", () => expect(checks.kafkaLibraryBreaks(sources)).toEqual([]));
  test("compares no secret byte by byte", () => expect(checks.secretBreaks(sources)).toEqual([]));
  test("derives a replica's state in one place", () => expect(checks.rowFlagBreaks(sources)).toEqual([]));
  test("derives a replica's standing in one place", () => expect(brokerListBreaks(sources)).toEqual([]));
  test("sets leaders and epochs in one place", () => expect(rowOwnerBreaks(sources)).toEqual([]));
  test("has nothing unfinished in it", () => expect(checks.unfinishedBreaks(files)).toEqual([]));
  test("has files of one idea and lines that fit", () => expect(checks.sizeBreaks(sources)).toEqual([]));
  test("has no circles of imports", () => expect(circleBreaks(sources)).toEqual([]));
  test("loads the writer of dead letters only on demand", () => {
    const importsWriter = /^import (?!type )[^;]*["'][./]+\/dead-letters\//m;
    const importers = sources.filter(({ path, text }) => path.startsWith("broker/") && importsWriter.test(text));
    expect(importers.map(({ path }) => path)).toEqual(["broker/testing/test-broker.ts"]);
  });
  test("has no barrel files", () => expect(checks.barrelBreaks(sources)).toEqual([]));
  test("names no machine and no private registry", () => expect(checks.placeBreaks(files)).toEqual([]));
  test("prints no command that downloads another package", () => expect(downloadBreaks(files)).toEqual([]));
  test("uses standard terms in its docs and messages", () => expect(wordingBreaks(files)).toEqual([]));
  test("has no dead links in its documents", () => expect(references.linkBreaks(documents, exists)).toEqual([]));

  test("has every file, heading and decision that its documents and comments name", () => {
    // This file contains invalid paths on purpose. The changelog and ADRs may name files that no longer exist.
    const texts = [...sources, ...documents].filter(({ path: name }) => name !== "test/tidy.test.ts");
    const todays = texts.filter(({ path: name }) => name !== "CHANGELOG.md" && !name.startsWith("docs/adr/"));
    const paths = files.map(({ path: name }) => name);
    expect(references.pathBreaks(todays, paths)).toEqual([]);
    expect(references.citationBreaks(texts, documents)).toEqual([]);
    // Each of them is looked at: in a repository with nothing but one file in broker/, many would be gone.
    expect(references.pathBreaks(todays, ["broker/x.ts"]).length).toBeGreaterThan(50);
  });
});

describe("the checks find injected violations", () => {
  test("a paraphrase in a page or a message, but not in a name or a comment", () => {
    expect(wordingBreaks(file("docs/x.md", "`folder`\nThe [data](a.md#folder) folder."))).toEqual([
      'docs/x.md:2 says "folder": write directory',
    ]);
    const code = '// a folder\nlog("folder", { folder });\nlog("request under way");\n';
    expect(wordingBreaks(file("broker/x.ts", code))).toEqual([
      'broker/x.ts:3 says "under way": write in progress or in flight',
    ]);
  });

  test("a row flag that the broker reads in place of the replica's state", () => {
    const found = (name: string) => checks.rowFlagBreaks(file(name, "// awaitsStore\nx = row.awaitsRestore;\n")).length;
    expect(["broker/x.ts", "broker/replication/replica-state.ts", "controller/x.ts"].map(found)).toEqual([1, 0, 0]);
  });

  test.each([
    "row?.surplus?.includes(id);",
    "[...row.lost];",
    'row["incomplete"];',
    "const { isr, uncompared: listed = [] } = row;",
    "rows.filter(({ removed }) => removed.length > 0);",
    "for (const { declaredLost, isr } of rows);",
    "function f({ lost }: PartitionRow) {}",
  ])("a list of brokers that is read in place of a standing: %s", (code) => {
    const found = (name: string) => brokerListBreaks(file(name, `${code} // row.lost\nf({ lost }, row.elr);`)).length;
    expect(["cli/x.ts", "controller/machine/standing/x.ts", "cli/x.test.ts"].map(found)).toEqual([1, 0, 0]);
  });

  test.each([
    "next = { ...row, leader: target };",
    "next = { ...withCompared(row, equal), synced, leaderEpoch };",
    "next = partitionEpoch(row.partitionEpoch + 1);",
  ])("a leader or an epoch that is set outside its file: %s", (code) => {
    const found = (name: string) => rowOwnerBreaks(file(`controller/machine/${name}`, `${code}\n`)).length;
    expect(["decide/x.ts", "next-row/waits.ts", "next-row/epochs.ts", "x.test.ts"].map(found)).toEqual([1, 1, 0, 0]);
  });

  test("real time or a socket in the client or the mirror", () => {
    const code = 'import { connect } from "node:net";\nDate.now();\nnew RetryBudget(1);\nnew RetryBudget(1, clock);\n';
    const found = (name: string) => checks.portBreaks(file(name, code)).length;
    expect(["client/x.ts", "mirror/x.ts", "cli/x.ts"].map(found)).toEqual([3, 3, 0]);
  });

  test("a timer or a retry counter beside a task", () => {
    const code = "tasks.add(a);\ntasks.every(1, b);\nclock.after(1, b);\n#failures = 0;\n";
    expect(checks.schedulingBreaks(file("broker/x.ts", code))).toEqual([
      `broker/x.ts:3 has ".after": use a task's wakeWithin or backoff`,
      `broker/x.ts:4 has "#failures = 0": use a task's wakeWithin or backoff`,
    ]);
  });

  test("a secret that is compared as any text", () => {
    const found = (code: string) => checks.secretBreaks(file("broker/x.ts", `${code}\n`)).length;
    const bad = ["if (password === given) x();", "a = known !== this.#token;", 'b = user.secret === "x";'];
    expect(bad.map(found)).toEqual([1, 1, 1]);
    const good = ["a = password === null;", 'b = token !== "";', "c = proof.length === wanted.length;", "d = token;"];
    expect(good.map(found)).toEqual([0, 0, 0, 0]);
  });

  const importBreaks = (name: string, specifier: string) =>
    checks.importBreaks(file(name, `import { x } from "${specifier}";\n`));

  test("an upward import, with the hint of its layer", () => {
    const [found, ...others] = importBreaks("broker/storage/log.ts", "../handlers/table.ts");
    expect(others).toEqual([]);
    expect(found).toContain("broker/storage/log.ts:1 imports broker/handlers/table.ts");
    expect(found).toContain("the disk is common/ports/disk.ts");
  });

  test("all of wire in storage, but not its record batch", () => {
    expect(importBreaks("broker/storage/log.ts", "#protocol/frame.ts")).toHaveLength(1);
    expect(importBreaks("broker/storage/log.ts", "#protocol/records/record-batch.ts")).toEqual([]);
  });

  test("record delivery of share groups in the group coordinator, but not their membership", () => {
    expect(importBreaks("broker/groups/coordinator.ts", "./share/delivery/share-partition.ts")).toHaveLength(1);
    expect(importBreaks("broker/groups/coordinator.ts", "./share/membership/share-groups.ts")).toEqual([]);
  });

  test("handlers other than the table in the server", () => {
    expect(importBreaks("broker/server/dispatch.ts", "../handlers/00-produce.ts")).toHaveLength(1);
    expect(importBreaks("broker/server/dispatch.ts", "../handlers/table.ts")).toEqual([]);
  });

  test("the broker importing the controller, and a relative way into common/", () => {
    expect(importBreaks("broker/broker.ts", "../controller/machine/events.ts")[0]).toContain("depends only on common/");
    expect(importBreaks("controller/machine/events.ts", "../../common/base/ids.ts")[0]).toContain("#base/*");
    expect(importBreaks("controller/machine/events.ts", "#base/ids.ts")).toEqual([]);
    expect(importBreaks("controller/controller.ts", "../operator/ports/cluster-control.ts")).toHaveLength(1);
    expect(importBreaks("operator/main.ts", "../cli/program.ts")).toHaveLength(1);
  });

  test("a Kafka client library in shipped code, but not in a test", () => {
    const text = 'import { Admin } from "@platformatic/kafka";';
    expect(checks.kafkaLibraryBreaks(file("cli/topics.ts", text))).toHaveLength(1);
    expect(checks.kafkaLibraryBreaks(file("cli/topics.test.ts", text))).toEqual([]);
    expect(importBreaks("client/kafka-client.ts", "../cli/terminal/exit.ts")).toHaveLength(1);
  });

  test("imports of test/, and paths without .ts, in any form of import", () => {
    expect(importBreaks("broker/broker.ts", "../test/fake.ts")[0]).toContain("nothing imports test/");
    expect(importBreaks("broker/broker.ts", "./control/ids")[0]).toContain("with its .ts");
    const forms = `export * from "../wire/a.ts";\nimport "../wire/b.ts";\nconst c = await import("../wire/c.ts");\n`;
    expect(checks.importBreaks(file("common/base/x.ts", forms))).toHaveLength(3);
  });

  test("imports between suites and benchmarks, unless they go through the harness", () => {
    expect(importBreaks("test/chaos/a.test.ts", "../soak/b.ts")[0]).toContain("move shared code into test/harness");
    expect(importBreaks("test/chaos/a.test.ts", "../../bench/b.ts")).toHaveLength(1);
    expect(importBreaks("test/harness/a.ts", "../soak/b.ts")).toHaveLength(1);
    expect(importBreaks("bench/a.ts", "../test/soak/b.ts")).toHaveLength(1);
    expect(importBreaks("test/chaos/a.ts", "../harness/b.ts")).toEqual([]);
    expect(importBreaks("bench/a.ts", "../test/harness/b.ts")).toEqual([]);
  });

  test("no import where only a comment or nothing speaks of one", () => {
    expect(
      checks.importBreaks(file("common/base/x.ts", '// from "../wire/a.ts"\n/* import "../wire/b.ts" */\n')),
    ).toEqual([]);
  });

  test("circles of imports, of types too, but not two ways to one file", () => {
    const circle = [
      ...file("common/base/a.ts", 'import "./b.ts";\nimport "./c.ts";\n'),
      ...file("common/base/b.ts", 'import "./c.ts";\n'),
      ...file("common/base/c.ts", ""),
    ];
    expect(circleBreaks(circle)).toEqual([]);
    const closing = file("common/base/c.ts", 'import type { A } from "./a.ts";\n');
    expect(circleBreaks([...circle.slice(0, 2), ...closing])[0]).toContain(
      "common/base/a.ts, common/base/b.ts, common/base/c.ts import each other",
    );
  });

  test("waiting, time, randomness and logging in pure files", () => {
    const text = "export async function f() {\n  await g(Date.now(), Math.random());\n  console.log(1);\n}\n";
    expect(checks.purityBreaks(file("controller/machine/decide/x.ts", text))).toHaveLength(5);
    expect(checks.purityBreaks(file("broker/groups/classic/group-state.ts", text))).toHaveLength(5);
    expect(checks.purityBreaks(file("broker/groups/coordinator.ts", text))).toEqual([]);
    const clock = 'import type { Clock } from "#base/clock.ts";\n';
    expect(checks.purityBreaks(file("controller/machine/x.ts", clock))).toHaveLength(1);
    expect(checks.purityBreaks(file("controller/machine/x.ts", '// await\nconst a = "Date.now()";\n'))).toEqual([]);
    expect(isPure("broker/replication/leader/high-watermark.ts")).toBe(true);
    expect(isPure("broker/replication/leader/high-watermark.test.ts")).toBe(false);
  });

  test("work left over, unless it carries a number", () => {
    const [later, broken] = [`TO${"DO"}`, `FIX${"ME"}`];
    const text = `// ${later}: x\n// ${later}(#12): y\n// ${broken}\n`;
    expect(checks.unfinishedBreaks(file("broker/x.ts", text))).toHaveLength(2);
  });

  test("long files and long lines", () => {
    expect(checks.sizeBreaks(file("broker/x.ts", "a;\n".repeat(601)))).toHaveLength(1);
    expect(checks.sizeBreaks(file("broker/x.ts", "a;\n".repeat(600)))).toEqual([]);
    expect(checks.sizeBreaks(file("broker/x.ts", `${"a".repeat(121)}\n`))).toHaveLength(1);
  });

  test("barrels, but not files with anything of their own", () => {
    expect(
      checks.barrelBreaks(file("broker/x.ts", '// All.\nexport * from "./a.ts";\nexport { b } from "./b.ts";\n')),
    ).toHaveLength(1);
    expect(checks.barrelBreaks(file("broker/x.ts", 'export * from "./a.ts";\nexport const b = 1;\n'))).toEqual([]);
    expect(checks.barrelBreaks(file("broker/x.ts", "\n"))).toEqual([]);
  });

  test("paths of a machine and hosts of registries", () => {
    const machine = ["", "home", "someone", "x"].join("/");
    const host = ["https:", "", "npm-mirror.example.org", "x"].join("/");
    expect(checks.placeBreaks(file("docs/x.md", `see ${machine} and ${host}\n`))).toHaveLength(2);
    expect(checks.placeBreaks(file("docs/x.md", "https://registry.npmjs.org/x and broker/home/x\n"))).toEqual([]);
  });

  test.each([
    ["echo hello | npx tidemark produce greetings", 1],
    ["`npx --no -- tidemark`", 1],
    ['["npx", "-y", "tidemark@latest", "up"]', 1],
    ["npm exec --package=tidemark -- up", 1],
    ["npm install --save-dev kafkajs tidemark", 1],
    ["pnpm dlx tidemark", 1],
    ["npm install ./tidemark-VERSION.tgz git+https://HOST/tidemark && ./tidemark up", 0],
    ["npx finds tidemark in node_modules", 0],
  ])("a command that can download the unrelated npm package: %s", (text, count) => {
    const found = (name: string): number => downloadBreaks(file(name, text)).length;
    expect(["docs/x.md", "cli/x.ts", "examples/x.test.ts", "cli/x.test.ts"].map(found)).toEqual([
      count,
      count,
      count,
      0,
    ]);
  });

  test("dead links to files and headings, but not in code or on the web", () => {
    const text = "# It's here\n[a](gone.md) [b](#its-here) [c](https://x.org#y) [d](#gone)\n```\n[e](gone.md)\n```\n";
    const found = references.linkBreaks(file("docs/x.md", text), (target) => target === "docs/there.md");
    expect(found).toEqual([
      "docs/x.md:2 links to gone.md, which is not there",
      "docs/x.md:2 links to #gone, which is not there",
    ]);
  });

  test("paths that are not there: in backticks of documents, and anywhere in source", () => {
    const files = ["broker/wire/frame.ts", "broker/wire/apis/00-produce.ts", "docs/http.md"];
    const pathBreaks = (name: string, text: string) => references.pathBreaks(file(name, text), files);
    const document = "broker/a.ts `broker/b.ts` `npm ci` `frame.ts` `gone.ts` `cli/x.ts`\n```\n`broker/c.ts`\n```\n";
    expect(pathBreaks("docs/x.md", document)).toEqual([
      "docs/x.md:1 names broker/b.ts, which is not there",
      "docs/x.md:1 names gone.ts, which is not there",
    ]);
    const source =
      'import "./tidy/a.ts";\n// See docs/gone.md, docs/http.md.\n/** In broker/log/ and `broker/wire/`. */\n';
    expect(pathBreaks("common/base/x.ts", source)).toEqual([
      "common/base/x.ts:2 names docs/gone.md, which is not there",
      "common/base/x.ts:3 names broker/log/, which is not there",
    ]);
    expect(pathBreaks("docs/x.md", "`broker/wire/apis/NN-name.ts` `broker/*/frame.ts` `broker/<layer>/`")).toEqual([]);
  });

  test("citations of decisions and headings that are not there", () => {
    const documents = [
      ...file("docs/adr/0014-groups.md", "# Groups\n"),
      ...file("docs/http.md", "# HTTP\n## Errors\n"),
    ];
    const text = 'ADR 14 and ADR 15, docs/adr/0014, docs/adr/0099; docs/http.md, "Errors" and docs/http.md, "Limits"';
    expect(references.citationBreaks(file("broker/x.ts", text), documents)).toEqual([
      "broker/x.ts:1 cites ADR 15, which is not there",
      "broker/x.ts:1 cites adr/0099, which is not there",
      'broker/x.ts:1 cites docs/http.md, "Limits", which is not there',
    ]);
  });

  test("code apart from comments, strings and regular expressions", () => {
    expect(stripped('a; // b\nc("d", /["]e/); /* f */ g').replace(/ +/g, " ")).toBe('a; \nc(" ", / /); g');
    expect(stripped("a / b; `x ${y}` / 2").replace(/ +/g, " ")).toBe("a / b; ` ` / 2");
  });
});
