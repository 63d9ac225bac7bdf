import { TidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import type { ConfigResource } from "#contract/admin-calls.ts";
import { UNSET_THROTTLE_COMMAND } from "#contract/throttles.ts";
import type { AdminClient } from "../client/admin/admin-client.ts";
import { ifAvailable, warnIfMisspelt } from "./client/misspellings.ts";
import { warnOfTinyRetention } from "./config-warnings.ts";
import { withAdmin } from "./client/with-admin.ts";
import { alterConfigs, type ConfigChanges, configsOf } from "../client/admin/config-requests.ts";
import { checkDeletion } from "../client/admin/deletion-check.ts";
import { deletionWarning } from "../client/admin/deletion-warning.ts";
import { type ConfirmationOptions, isConfirmed, isInteractive } from "./client/confirmation.ts";
import { durationText } from "./terminal/durations.ts";
import { endWithReader, warn } from "./terminal/exit.ts";
import { assignments } from "./terminal/key-values.ts";
import { print } from "./terminal/table.ts";
import { bytesText } from "./terminal/units.ts";

interface ConfigOptions extends ConfirmationOptions {
  readonly topic?: string;
  /** A broker's id, or "all". */
  readonly broker?: string;
  readonly group?: string;
}

/** Where a value comes from, by Kafka's number for it. */
const SOURCES: Readonly<Record<number, string>> = {
  1: "topic",
  2: "broker",
  3: "all brokers",
  4: "broker's start",
  5: "default",
  8: "group",
};
const DEFAULT_SOURCE = 5;

function resourceOf({ topic, broker, group }: ConfigOptions): ConfigResource {
  if ([topic, broker, group].filter((one) => one !== undefined).length !== 1) {
    throw new TidemarkError("BAD_INPUT", "specify exactly one of --topic, --broker and --group");
  }
  if (group !== undefined) return { kind: "group", name: group };
  if (topic !== undefined) return { kind: "topic", name: topic };
  if (!/^([0-9]{1,10}|all)$/.test(broker!)) {
    throw new TidemarkError("BAD_INPUT", `--broker ${broker}: must be a broker id or all`);
  }
  return { kind: "broker", name: broker === "all" ? "" : broker! };
}

const optionWords = ({ kind, name }: ConfigResource): string[] => [`--${kind}`, name || "all"];
const optionOf = (resource: ConfigResource): string => optionWords(resource).join(" ");

/** `tidemark configs show`: the keys that are set, or with `--all` every effective value. */
export async function showConfigs(options: ConfigOptions & { readonly all?: boolean }): Promise<void> {
  endWithReader();
  const resource = resourceOf(options);
  const configs = (await withAdmin(options, (client) => configsOf(client, resource)))
    .filter(({ configSource }) => options.all === true || configSource !== DEFAULT_SOURCE)
    .map(({ name, value, configSource, readOnly }) => ({
      key: name,
      value,
      source: SOURCES[configSource] ?? String(configSource),
      canChange: !readOnly,
    }));
  const rows = configs.map(({ key, value, source, canChange }) => [
    key,
    value ?? "-",
    source,
    canChange ? "yes" : "at start only",
  ]);
  print(options.output, { json: configs, rows: [["KEY", "VALUE", "SET BY", "CAN CHANGE"], ...rows] });
}

/** Those of `keys` for which the resource has no value of its own, so that unsetting them changes nothing. */
async function keysNotSet(client: AdminClient, resource: ConfigResource, keys: readonly string[]): Promise<string[]> {
  const configs = keys.length === 0 ? null : await ifAvailable(configsOf(client, resource));
  if (configs === null) return [];
  const isClusterWide = resource.kind === "broker" && resource.name === "";
  const own = configs.filter(
    ({ configSource }) => SOURCES[configSource] === (isClusterWide ? "all brokers" : resource.kind),
  );
  // That command lifts the throttles of running moves, also if its key is not set.
  const liftsThrottles = (key: string): boolean => isClusterWide && UNSET_THROTTLE_COMMAND.split(" ").includes(key);
  return keys.filter((key) => !liftsThrottles(key) && !own.some(({ name }) => name === key));
}

/**
 * Asks if the change may delete records, or the profile is protected.
 * @throws TidemarkError REFUSED if the user does not confirm.
 */
async function confirmChange(client: AdminClient, options: ConfigOptions, changes: ConfigChanges): Promise<void> {
  const resource = resourceOf(options);
  const check = await checkDeletion(client, resource, changes);
  const warning = deletionWarning(check, { durationText, bytesText });
  if (warning === null && options.isProtected !== true) return;
  if (warning !== null && !isInteractive(options.output)) {
    throw new TidemarkError("REFUSED", `nothing was changed, because this change ${warning}; add --yes to apply it`);
  }
  const question =
    warning === null
      ? `The profile is protected. Change ${changes.map(([key]) => key).join(", ")} for ${optionOf(resource)}?`
      : `This change ${warning}. Apply it?`;
  if (!(await isConfirmed(question, options, client))) throw new TidemarkError("REFUSED", "nothing was changed");
}

async function change(options: ConfigOptions, changes: ConfigChanges): Promise<void> {
  const resource = resourceOf(options);
  await withAdmin(options, async (client) => {
    if (options.yes !== true) await confirmChange(client, options, changes);
    const unset = changes.flatMap(([key, value]) => (value === null ? [key] : []));
    const unchanged = await keysNotSet(client, resource, unset);
    await alterConfigs(client, resource, changes);
    const owner = optionOf(resource);
    const show = shellCommand(["configs", "show", ...optionWords(resource)]);
    for (const key of unchanged) warn(`warning: ${key} was not set for ${owner}; see \`${show}\``);
    if (unset.length > 0) return;
    const keys = changes.map(([key]) => key);
    const undo = shellCommand(["configs", "unset", ...optionWords(resource)], keys);
    await warnIfMisspelt(client, { kind: "group", name: options.group, undo });
  });
  warnOfTinyRetention(changes);
  const rows = changes.map(([key, value]) => [value === null ? `${key} is unset` : `${key}=${value}`]);
  print(options.output, { json: { changed: changes.map(([key]) => key) }, rows });
}

/** `tidemark configs set`: all of it, or nothing. */
export const setConfigs = (words: readonly string[], options: ConfigOptions): Promise<void> =>
  change(options, Object.entries(assignments(words)));

/** `tidemark configs unset`: what is said elsewhere, or the default, counts again. */
export const unsetConfigs = (keys: readonly string[], options: ConfigOptions): Promise<void> =>
  change(
    options,
    keys.map((key) => [key, null]),
  );
