import { configSources, configTypeNumbers } from "#contract/config-description.ts";
import { brokerConfigKeys, topicConfigKeys } from "#contract/config-keys.ts";
import type { NeededAcl } from "#contract/denial-advice.ts";
import { alterConfigs, type ConfigEntry, configsOf } from "../../../client/admin/config-requests.ts";
import { checkDeletion } from "../../../client/admin/deletion-check.ts";
import { deletionWarning } from "../../../client/admin/deletion-warning.ts";
import { nullIfDenied } from "../../../client/errors.ts";
import { bytesText, durationText } from "../../api/format.ts";
import {
  ownSourceOf,
  type Setting,
  type SettingChange,
  type SettingOutcome,
  type SettingSource,
  type SettingsResource,
} from "../../api/settings.ts";
import { needing } from "../authorization.ts";
import type { Viewer } from "../route.ts";

const SOURCES: Readonly<Record<number, SettingSource>> = {
  [configSources.topic]: "topic",
  [configSources.dynamicBroker]: "broker",
  [configSources.dynamicDefaultBroker]: "all-brokers",
  [configSources.staticBroker]: "static",
  [configSources.default]: "default",
};

/** Apache Kafka has this type; Tidemark has no key of it. */
const SHORT = 4;
const TYPES: Readonly<Record<number, Setting["type"]>> = {
  [configTypeNumbers.boolean]: "boolean",
  [configTypeNumbers.int]: "number",
  [SHORT]: "number",
  [configTypeNumbers.long]: "number",
  [configTypeNumbers.double]: "number",
  [configTypeNumbers.list]: "list",
};

const ENTITIES: Readonly<Record<string, string>> = { lt: "<", gt: ">", amp: "&", quot: '"', nbsp: " " };

/** Apache Kafka writes its documentation in HTML. */
const plainText = (html: string): string =>
  html
    .replaceAll(/<\/?(?:p|br|ul|ol|li|pre)\b[^<>]*>/gi, " ")
    .replaceAll(/<\/?(?:a|b|i|em|strong|code)\b[^<>]*>/gi, "")
    .replaceAll(/&(lt|gt|amp|quot|nbsp);/g, (_, name: string) => ENTITIES[name]!)
    .replaceAll(/\s+/g, " ")
    .trim();

export function settingOf(entry: ConfigEntry, kind: SettingsResource["kind"]): Setting {
  const type = TYPES[entry.configType] ?? "text";
  const known = (kind === "topic" ? topicConfigKeys : brokerConfigKeys).get(entry.name);
  // The first synonym is the setting in effect.
  const next = entry.synonyms[1];
  return {
    key: entry.name,
    value: entry.isSensitive ? null : entry.value,
    source: SOURCES[entry.configSource] ?? "unknown",
    type,
    isReadOnly: entry.readOnly,
    isSensitive: entry.isSensitive,
    documentation: plainText(entry.documentation ?? "") || null,
    choices: type === "boolean" ? ["true", "false"] : (known?.oneOf ?? null),
    fallback:
      next === undefined || entry.isSensitive
        ? null
        : { key: next.name, value: next.value, source: SOURCES[next.source] ?? "unknown" },
  };
}

/** Brokers describe only the cluster-wide keys that are set, so these come from the console's own table. */
export const clusterWideSettings = (): Setting[] =>
  [...brokerConfigKeys.values()]
    .filter(({ update }) => update !== "readOnly")
    .map(({ name, type, doc }) => {
      const unset = { value: null, readOnly: false, isSensitive: false, configSource: configSources.default };
      const entry = { ...unset, name, synonyms: [], configType: configTypeNumbers[type], documentation: doc };
      return settingOf(entry, "broker");
    });

const aclFor = ({ kind, name }: SettingsResource, operation: string): NeededAcl =>
  kind === "topic" ? { operation, resource: "topic", name } : { operation, resource: "cluster" };

export async function describeSettings(viewer: Viewer, resource: SettingsResource): Promise<Setting[]> {
  const entries = await needing(viewer, [aclFor(resource, "DESCRIBE_CONFIGS")], () =>
    configsOf(viewer.admin, resource, { isDetailed: true }),
  );
  return entries.map((entry) => settingOf(entry, resource.kind));
}

/** The warning, if the change has to be confirmed. */
async function warningOf({ admin }: Viewer, { resource, key, value }: SettingChange): Promise<string | null> {
  const warning = deletionWarning(await checkDeletion(admin, resource, [[key, value]]), { durationText, bytesText });
  return warning === null ? null : `This change ${warning}. That cannot be undone.`;
}

async function effectOf({ admin }: Viewer, change: SettingChange): Promise<"added" | "changed" | "unchanged"> {
  const { resource, key, value } = change;
  const entries = await configsOf(admin, resource).catch(nullIfDenied);
  if (entries === null) return "changed";
  const own = entries.find(({ name, configSource }) => name === key && SOURCES[configSource] === ownSourceOf(resource));
  if (own === undefined) return value === null ? "unchanged" : "added";
  return value !== null && own.value === value ? "unchanged" : "changed";
}

export function changeSetting(viewer: Viewer, change: SettingChange): Promise<SettingOutcome> {
  const { resource, key, value, isConfirmed } = change;
  return needing(viewer, [aclFor(resource, "ALTER_CONFIGS")], async () => {
    const warning = isConfirmed ? null : await warningOf(viewer, change);
    if (warning !== null) return { kind: "unconfirmed", warning };
    const kind = await effectOf(viewer, change);
    // Also if nothing differs: the reset of a throttle key lifts the throttles of running moves.
    await alterConfigs(viewer.admin, resource, [[key, value]]);
    return { kind };
  });
}
