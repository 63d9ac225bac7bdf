import type { ConfigKey } from "#contract/config-key.ts";
import { brokerConfigKeys, groupConfigKeys, topicConfigKeys } from "#contract/config-keys.ts";

const code = (text: string): string => `\`${text}\``;

const changed = { readOnly: "at startup", clusterWide: "all brokers", perBroker: "all or one" } as const;

interface Table {
  readonly keys: readonly ConfigKey[];
  readonly fourth: string;
  readonly of: (key: ConfigKey) => string;
}

const synonymsOf = ({ synonyms }: ConfigKey): string => synonyms.map(({ key }) => code(key)).join(", ");

const topics = [...topicConfigKeys.values()];
const groups = [...groupConfigKeys.values()];
const brokers = [...brokerConfigKeys.values()];
/** Broker keys that are defaults of topics or groups: the tables of these name them. */
const defaults = new Set([...topics, ...groups].flatMap((key) => key.synonyms.map((synonym) => synonym.key)));

/** The tables of docs/reference/configuration.md, by the heading that each stands under. */
const tables: Readonly<Record<string, Table>> = {
  "## Topics": { keys: topics.filter(({ isHint }) => isHint !== true), fourth: "broker key", of: synonymsOf },
  "### Accepted without effect": {
    keys: topics.filter(({ isHint }) => isHint === true),
    fourth: "broker key",
    of: synonymsOf,
  },
  "## Groups": { keys: groups, fourth: "broker key", of: synonymsOf },
  "## Brokers": {
    keys: brokers.filter(({ name }) => !defaults.has(name)),
    fourth: "changed",
    of: ({ update }) => changed[update],
  },
};

function linesOf({ keys, fourth, of }: Table): string[] {
  const rows = keys.map((key) => {
    const { name, type, defaultValue, doc } = key;
    const shown = defaultValue === null || defaultValue === "" ? "" : code(defaultValue);
    return `| ${[code(name), type, shown, of(key), doc].join(" | ")} |`;
  });
  return [`| key | type | default | ${fourth} | meaning |`, "|---|---|---|---|---|", ...rows];
}

/** The page with the tables of `tables` as the keys say them; every other line stays. */
export function configurationPage(page: string): string {
  const lines: string[] = [];
  let table: Table | undefined;
  let isWritten = false;
  for (const line of page.split("\n")) {
    if (line.startsWith("#")) {
      table = tables[line];
      isWritten = false;
    }
    if (table === undefined || !line.startsWith("|")) lines.push(line);
    else if (!isWritten) {
      lines.push(...linesOf(table));
      isWritten = true;
    }
  }
  return lines.join("\n");
}
