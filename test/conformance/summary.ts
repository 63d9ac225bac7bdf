/* Three runs each write one part of the full results. The manual's page is derived from all parts. */
import { readFileSync, writeFileSync } from "node:fs";
import { keyOf, partOf, row, TIERING, worksIn } from "./page.ts";

const RESULTS = new URL("results.md", import.meta.url);
export const SUMMARY = new URL("../../docs/reference/compatibility.md", import.meta.url);

/** Rows of cells, starting with the header. */
type Table = readonly (readonly string[])[];

function tablesIn(text: string, firstHeader: string): Table[] {
  const cellsOf = (line: string): string[] => line.slice(2, -2).split(" | ");
  return (text.match(/(?:^\|.*\n)+/gm) ?? [])
    .map((table) => table.trimEnd().split("\n").toSpliced(1, 1).map(cellsOf))
    .filter(([header]) => header?.[0] === firstHeader);
}

const textOf = ([header = [], ...rows]: Table): string =>
  `${row(...header)}${"|---".repeat(header.length)}|\n${rows.map((cells) => row(...cells)).join("")}`;

/** Joins the rows that differ only in their first cell. */
function merged([header = [], ...rows]: Table): Table {
  const groups = [...Map.groupBy(rows, (cells) => cells.slice(1).join("|")).values()];
  return [header, ...groups.map((group) => group[0]!.with(0, group.map(([name]) => name).join(", ")))];
}

/** The features of a program that are among the keys of `works`. */
function featuresOf(client: string, works: ReadonlySet<string>): string {
  const prefix = keyOf({ client, feature: "" });
  return [...works].flatMap((key) => (key.startsWith(prefix) ? [key.slice(prefix.length)] : [])).join(", ");
}

const totalOf = (part: string): string => /(?:All|\d+ of) \d+ applicable tests pass/.exec(part)?.[0] ?? "No test ran";

/** docs/reference/compatibility.md: one matrix, and what differs with authentication and with tiered storage. */
export function summaryOf(results: string): string {
  const [open, secure] = [partOf(results, { isSecure: false }), partOf(results, { isSecure: true })];
  const [matrix = [], ...others] = tablesIn(open, "feature");
  const serializers = others.find((table) => table.some(([feature]) => feature === "Avro")) ?? [];
  const clients = [...(matrix[0] ?? []), ...(serializers[0] ?? [])];
  const programs = tablesIn(open, "program").flatMap((table) => table.slice(1));
  const versions = new Map(programs.map(([name = "", , version = ""]) => [name, version]));
  const works = worksIn(open);
  const tools = [...versions]
    .filter(([name]) => !clients.includes(name))
    .map(([name, version]) => [`${name} ${version}`, featuresOf(name, works)]);
  const secureWorks = worksIn(secure);
  const openOnly = new Set([...works].filter((key) => !secureWorks.has(key)));
  const differences = tablesIn(secure, "program")
    .flatMap((table) => table.slice(1))
    .map(([name = "", , acls = ""]) => [name, featuresOf(name, openOnly), acls])
    .filter(([, features, acls]) => features !== "" || acls !== "");
  const differencesHeader = ["program", "passes only without authentication", "additional ACLs"];
  const tiering = tablesIn(results, "intended difference").flatMap((table) => table.slice(1));
  const withVersions = ([header = [], ...rows]: Table): string =>
    textOf(merged([header.map((name) => `${name} ${versions.get(name) ?? ""}`.trim()), ...rows]));
  return `# Compatibility
\`make conformance\` tests third-party clients and tools against three brokers, and generates this page.
${totalOf(open)}. The [full results](../../test/conformance/results.md) describe each test and each omission.

## Clients
\`–\` means that the client lacks the feature. See also [client settings](../get-started/clients.md).

${withVersions(matrix)}
These widely used clients are not tested: Confluent.Kafka (.NET), confluent-kafka-go (except its serializers),
rust-rdkafka, rdkafka-ruby, php-rdkafka and node-rdkafka, which all wrap librdkafka; and aiokafka, ruby-kafka and brod
(Erlang, Elixir), which implement the protocol themselves.

## Serializers
Each library uses the built-in schema registry, and reads what the others wrote. Confluent's Java serializers are not
in this suite, because they are not on Maven Central.

${withVersions(serializers)}
## Tools and frameworks
${textOf([["program", "passes"], ...tools])}
## With TLS and authentication
${totalOf(secure)}. Each program is a [User](../how-to/security.md#a-user-for-an-application) with the roles
Producer and Consumer. These programs differ:

${textOf(merged([differencesHeader, ...differences]))}${TIERING}\
\`make conformance-tiering\` compares Tidemark's responses with Kafka's. They differ in these cases:

${tiering.map(([difference]) => `- ${difference}\n`).join("")}`;
}

export const readResults = (): string => readFileSync(RESULTS, "utf8");

export function publishResults(results: string): void {
  writeFileSync(RESULTS, results);
  writeFileSync(SUMMARY, summaryOf(results));
}
