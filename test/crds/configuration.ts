import type { ConfigKey } from "#contract/config-key.ts";
import { brokerConfigKeys, groupConfigKeys, topicConfigKeys } from "#contract/config-keys.ts";
import { limitKeyOf } from "#contract/keys/group-keys.ts";
import { FIXED_KEYS, TUNING_KEYS } from "#contract/ignored-keys.ts";

const code = (text: string): string => `\`${text}\``;

type Table = readonly ConfigKey[];

const topics = [...topicConfigKeys.values()];
const groups = [...groupConfigKeys.values()];
const brokers = [...brokerConfigKeys.values()];
/** Broker keys that are defaults of topics or groups: the tables of these name them. */
const defaults = new Set([...topics, ...groups].flatMap((key) => key.synonyms.map((synonym) => synonym.key)));

/** The broker keys with the minimum and the maximum of each group key that has them. */
const groupLimits: readonly Table[] = groups
  .map(({ name }) => (["min", "max"] as const).flatMap((limit) => brokerConfigKeys.get(limitKeyOf(name, limit)) ?? []))
  .filter(({ length }) => length > 0);

const brokerKeys = (update: ConfigKey["update"]): Table =>
  brokers.filter((key) => !defaults.has(key.name) && !groupLimits.flat().includes(key) && key.update === update);

/** The tables of docs/reference/configuration.md, by their headings. */
const tables: Readonly<Record<string, Table>> = {
  "## Topics": topics.filter(({ isHint }) => isHint !== true),
  "### Accepted without effect": topics.filter(({ isHint }) => isHint === true),
  "## Groups": groups,
  "### Dynamic, for all brokers": brokerKeys("clusterWide"),
  "### Dynamic, for all brokers or one": brokerKeys("perBroker"),
  "### Read at startup": brokerKeys("readOnly"),
};

function linesOf(keys: Table): string[] {
  const hasBrokerKeys = keys.some((key) => !brokers.includes(key));
  const rows = keys.map(({ name, type, defaultValue, doc, synonyms }) => {
    const shown = defaultValue === null || defaultValue === "" ? type : `${type}; ${code(defaultValue)}`;
    const brokerKey = hasBrokerKeys ? [synonyms.map(({ key }) => code(key)).join(", ")] : [];
    return `| ${[code(name), shown, ...brokerKey, doc].join(" | ")} |`;
  });
  const header = ["key", "type and default", ...(hasBrokerKeys ? ["broker key"] : []), "meaning"];
  return [`| ${header.join(" | ")} |`, `${"|---".repeat(header.length)}|`, ...rows];
}

const tableLines: Readonly<Record<string, readonly string[]>> = {
  ...Object.fromEntries(Object.entries(tables).map(([heading, keys]) => [heading, linesOf(keys)])),
  "### Limits of group keys": [
    "| minimum and its default | maximum and its default |",
    "|---|---|",
    ...groupLimits.map(
      (keys) => `| ${keys.map(({ name, defaultValue }) => code(`${name}=${defaultValue}`)).join(" | ")} |`,
    ),
  ],
  "### Tuning keys without effect": [
    "| keys | why they have no effect |",
    "|---|---|",
    ...Object.entries(TUNING_KEYS).map(([reason, keys]) => `| ${keys.map(code).join(", ")} | ${reason} |`),
  ],
  "### Keys with a fixed value": [
    "| key | accepted value | instead of another value |",
    "|---|---|---|",
    ...[...FIXED_KEYS].map(([key, { value, advice }]) => `| ${code(key)} | ${code(value)} | ${advice} |`),
  ],
};

/** The page with the tables of `tables` as the keys say them; every other line stays. */
export function configurationPage(page: string): string {
  const lines: string[] = [];
  let table: readonly string[] | undefined;
  let isWritten = false;
  for (const line of page.split("\n")) {
    if (line.startsWith("#")) {
      table = tableLines[line];
      isWritten = false;
    }
    if (table === undefined || !line.startsWith("|")) lines.push(line);
    else if (!isWritten) {
      lines.push(...table);
      isWritten = true;
    }
  }
  return lines.join("\n");
}
