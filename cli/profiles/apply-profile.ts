import type { Command } from "commander";
import { type Profile, PROFILE_FLAGS, ProfileFiles, reject, selectorOf } from "./profile-files.ts";

type Values = Readonly<Record<string, string | undefined>>;

/** Options with which a command names its own target. That target must never get a profile's credentials. */
const TARGETS = ["data", "bootstrap", "cluster", "url", "store", "newAddress"];
/** Options that may select another cluster than the profile's. */
const MODIFIERS = ["kubeconfig", "context", "commandConfig"];

const accepts = (command: Command, key: string): boolean =>
  command.options.some((option) => option.attributeName() === key);

/** The flag of one of these options, if the command line has any. */
function givenFlag(command: Command, keys: readonly string[]): string | undefined {
  const key = keys.find((one) => command.getOptionValueSource(one) === "cli");
  return command.options.find((option) => option.attributeName() === key)?.long;
}

/** For `schemas copy`, the sides that have no URL; null for other commands. */
const openSidesOf = (command: Command): string[] | null =>
  accepts(command, "toAuthFile") ? ["from", "to"].filter((side) => givenFlag(command, [side]) === undefined) : null;

function selectedName(command: Command, env: NodeJS.ProcessEnv): string | null {
  const target = openSidesOf(command)?.length === 0 ? "both --from and --to" : givenFlag(command, TARGETS);
  const named: string | undefined = command.getOptionValue("profile");
  if (named !== undefined) {
    const conflict = target ?? givenFlag(command, ["kubeconfig", "context"]);
    if (conflict !== undefined) reject(`--profile cannot be used with ${conflict}; remove one of them`);
    return named;
  }
  const inherited = env["TIDEMARK_PROFILE"];
  if (!inherited || target !== undefined) return null;
  const modifier = givenFlag(command, MODIFIERS);
  if (modifier === undefined) return inherited;
  return reject(`${modifier} and TIDEMARK_PROFILE may select different clusters; name the cluster with an option`);
}

/** The profile's values, under the names that this command has for them. */
function valuesFor(command: Command, profile: Omit<Profile, "protected">): Values {
  const { schemaRegistry: url, schemaRegistryAuthFile: authFile, schemaRegistryCaFile: caFile, ...cluster } = profile;
  if (url === undefined || givenFlag(command, ["schemaRegistry"]) !== undefined) return cluster;
  // The `schemas` commands would send the brokers' credentials to the registry, so they get only the registry's.
  if (accepts(command, "url")) return { url, authFile, caFile };
  const [side, otherSide] = openSidesOf(command) ?? [];
  if (side === undefined || otherSide !== undefined) return profile;
  return { [side]: url, [`${side}AuthFile`]: authFile, [`${side}CaFile`]: caFile };
}

/**
 * Adds the options of the profile that `--profile` or TIDEMARK_PROFILE names to a parsed command.
 * @throws TidemarkError BAD_INPUT, so that a command never falls back to another cluster.
 */
export function applyProfile(command: Command, env: NodeJS.ProcessEnv): void {
  const name = accepts(command, "profile") ? selectedName(command, env) : null;
  if (name === null) return;
  const { protected: isProtected = false, ...profile } = new ProfileFiles(env).read(name);
  const selector = selectorOf(profile)!;
  const selects = `profile ${name} selects its cluster with ${PROFILE_FLAGS[selector]}`;
  if (!accepts(command, selector)) reject(`${selects}, which \`${command.name()}\` does not support`);
  if (givenFlag(command, [selector]) !== undefined) reject(`${selects}; omit that option or --profile`);
  const values = valuesFor(command, profile);
  for (const [key, value] of Object.entries(values)) {
    const isOpen = accepts(command, key) && givenFlag(command, [key]) === undefined;
    if (isOpen && value !== undefined) command.setOptionValueWithSource(key, value, "config");
  }
  if (values["data"] !== undefined) command.setOptionValue("isDataNamed", true);
  if (isProtected) command.setOptionValue("isProtected", true);
  command.setOptionValueWithSource("profile", name, command.getOptionValueSource("profile") ?? "env");
}
