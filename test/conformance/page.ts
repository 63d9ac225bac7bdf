import type { Rights } from "../harness/clients/access.ts";
import type { Cell } from "../harness/clients/cell.ts";
import type { Client } from "./client.ts";
import { unavailable } from "./unavailable.ts";

const marks: Readonly<Record<Cell["outcome"], string>> = {
  works: "works",
  absent: "–",
  failed: "**fails**",
  notRun: "not run",
};

export interface Results {
  readonly clients: readonly Client[];
  /** Of each client that could be had, by name. */
  readonly versions: ReadonlyMap<string, string>;
  readonly cells: readonly Cell[];
}

export const row = (...columns: readonly string[]): string => `| ${columns.join(" | ")} |\n`;
/** Under which name a cell is known to be lost. */
export const keyOf = ({ client, feature }: { client: string; feature: string }): string => `${client}: ${feature}`;

/** A table with a row a feature and a column a client. */
function table(clients: readonly Client[], cells: readonly Cell[]): string {
  const names = clients.map(({ name }) => name);
  const rows = (clients[0]?.features ?? []).map(({ name: feature }) => {
    const of = (client: string): string => {
      const cell = cells.find((each) => each.client === client && each.feature === feature);
      return cell === undefined ? "" : marks[cell.outcome];
    };
    return row(feature, ...names.map(of));
  });
  return row("feature", ...names) + row("---", ...names.map(() => "---")) + rows.join("");
}

/** Clients that are asked the same, in one table each. */
function tables({ clients, cells }: Results): string {
  const groups = Map.groupBy(clients, ({ features }) => features);
  return [...groups.values()].map((group) => table(group, cells)).join("\n");
}

/** Each reason once, with everything that it is the reason of. */
function reasons(cells: readonly Cell[]): string {
  const groups = Map.groupBy(
    cells.filter(({ why }) => why !== ""),
    ({ client, outcome, why }) => `${client}${outcome === "absent" ? "" : `, ${marks[outcome]}`}: ${why}`,
  );
  return [...groups].map(([why, group]) => `- ${why} (${group.map(({ feature }) => feature).join(", ")})\n`).join("");
}

/** How many tests pass, of those that clients have the feature for. */
function passing(cells: readonly Cell[]): string {
  const works = cells.filter(({ outcome }) => outcome === "works").length;
  const count = cells.filter(({ outcome }) => outcome !== "absent").length;
  return works === count ? `All ${count} applicable tests pass` : `${works} of ${count} applicable tests pass`;
}

/** Begins the part about clients that log in. */
const SECURE = "\n## With TLS and authentication\n";

/** Begins the last part, which `make conformance-tiering` writes. */
export const TIERING = "\n## Tiered storage\n";

const beforeTiering = (text: string): string => text.split(TIERING)[0]!;

export const withTieringPart = (committed: string, body: string): string => beforeTiering(committed) + TIERING + body;

/** What a page says of clients that log in, or of those that do not. */
export function partOf(committed: string, { isSecure }: { isSecure: boolean }): string {
  const text = beforeTiering(committed);
  const at = text.indexOf(SECURE);
  if (isSecure) return at === -1 ? "" : text.slice(at);
  return at === -1 ? text : text.slice(0, at);
}

/** test/conformance/results.md: the section of these results is rewritten, and the others stay as committed. */
export function page(results: Results, { committed, isSecure }: { committed: string; isSecure: boolean }): string {
  const kept = partOf(committed, { isSecure: !isSecure });
  const tiering = committed.slice(beforeTiering(committed).length);
  return (isSecure ? kept + securePart(results, kept) : openPart(results) + kept) + tiering;
}

function openPart(results: Results): string {
  const { clients, versions, cells } = results;
  const known = clients.map(({ name, language }) => row(name, language, versions.get(name) || "not available"));
  const features = new Map(clients.flatMap(({ features: list }) => list.map(({ name, what }) => [name, what])));
  return `# Conformance results
Third-party Kafka clients and tools are tested against three Tidemark brokers. ${passing(cells)}.
\`make conformance\` runs the tests and writes this page, unless a test that passes here fails.

Each result is verified with a second client and against the brokers' files.
\`–\` means that the client lacks the feature. See [client settings](../../docs/get-started/clients.md).

| program | language | version |
| --- | --- | --- |
${known.join("")}
## Results
${tables(results)}
## Tests
${[...features].map(([name, what]) => `- **${name}**: ${what}\n`).join("")}
## Skipped tests
${reasons(cells)}${unavailable.map(({ name, why }) => `- ${name}, not run: ${why}\n`).join("")}`;
}

const codes = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(", ");

function rightsText({ topics = [], groups = [], transactionalIds = [], roles = [], allow = [] }: Rights): string {
  const named = { topics, groups, "transactional ids": transactionalIds };
  const on = Object.entries(named).flatMap(([what, names]) => (names.length === 0 ? [] : [`${what} ${codes(names)}`]));
  return `${[...roles, ...allow].join(", ")} for ${on.join(" and ")}`;
}

/** What stands in the `open` part already is not said again. */
function securePart({ clients, cells, ...results }: Results, open: string): string {
  const known = clients.map(({ name, login, rights = [] }) =>
    row(name, login, rights === "all" ? "all: it runs as `admin`" : rights.map(rightsText).join("; ")),
  );
  const features = new Map(clients.flatMap(({ features: list }) => list.map(({ name, what }) => [name, what])));
  const isNew = (line: string): boolean => line !== "" && !open.includes(line);
  const tests = [...features].map(([name, what]) => `- **${name}**: ${what}`).filter(isNew);
  const whys = reasons(cells).split("\n").filter(isNew);
  return `${SECURE}These tests run against a cluster started with \`tidemark up --secure\`. ${passing(cells)}.
\`make conformance ARGS="--secure"\` runs them and writes this part.

Each program authenticates as a [User](../../docs/how-to/security.md#a-user-for-an-application)
with the roles Producer and Consumer for
topics, groups and transactional ids that start with the program's name. The user \`admin\` creates, alters and deletes
topics, and runs the Kafka tools that need more permissions.

| program | authenticates with | additional ACLs |
| --- | --- | --- |
${known.join("")}
${tables({ clients, cells, ...results })}
${[...tests, ...whys].map((line) => `${line}\n`).join("")}`;
}

/** Names of the cells that a page says work. */
export function worksIn(text: string): Set<string> {
  const works = new Set<string>();
  let names: readonly string[] = [];
  for (const line of text.split("\n")) {
    const columns = line.split("|").slice(1, -1);
    const [feature = "", ...outcomes] = columns.map((column) => column.trim());
    if (feature === "feature") names = outcomes;
    for (const [at, outcome] of outcomes.entries()) {
      if (outcome === marks.works) works.add(keyOf({ client: names[at] ?? "", feature }));
    }
  }
  return works;
}

/** What worked when the committed page was written, and does not in this run. */
export function lostSince(committed: string, cells: readonly Cell[]): string[] {
  const works = new Set(cells.filter(({ outcome }) => outcome === "works").map(keyOf));
  return [...worksIn(committed)].filter((key) => !works.has(key));
}
