import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import { RegistryApi } from "../../client/schemas/registry/registry-api.ts";
import { RegistrySession } from "../../client/schemas/registry/registry-session.ts";
import { type ClientOptions, configIn, rejectKubernetesOptions } from "../client/broker-access.ts";
import { registryAccess } from "../client/registry-access.ts";
import { directAccess, endpointOf, type RegistryAccess } from "../client/registry-endpoints.ts";
import { type RegistryChoice, registrySettingsOf } from "../client/registry-options.ts";
import { optionWordsOf, ProfileFiles } from "../profiles/profile-files.ts";
import type { Output } from "../terminal/table.ts";

export interface SchemasOptions extends ClientOptions, RegistryChoice {
  readonly output: Output;
}

/** `profiles set` replaces all options, so the command repeats those that the profile has. */
function profileRemedy(name: string): string {
  const options = optionWordsOf({ ...new ProfileFiles(process.env).read(name), schemaRegistry: "URL" });
  const command = shellCommand(["profiles", "set", ...options], [name]);
  const secured = "a secure cluster needs an https:// URL, credentials and a CA: see `tidemark profiles set --help`";
  return `add it to the profile with \`${command}\`; ${secured}`;
}

/** The registry of the selected cluster. `urlFlag` names a registry instead, but cannot be used with a profile. */
export const clusterRegistry = (options: ClientOptions, urlFlag: string): Promise<RegistryAccess> =>
  registryAccess(options, options.profile === undefined ? `pass it with ${urlFlag}` : profileRemedy(options.profile));

/** A registry at a URL gets only the credentials that were named for it, never those of a data directory. */
async function accessOf(options: SchemasOptions): Promise<RegistryAccess> {
  const settings = registrySettingsOf(options, { url: "--url", authFile: "--auth-file", caFile: "--ca-file" });
  if (settings === null) return clusterRegistry(options, "--url");
  rejectKubernetesOptions(options);
  const { url, authorization, ca } = settings;
  const configured = endpointOf(url, options.commandConfig ? configIn(options.commandConfig).security : undefined);
  return directAccess({
    name: url,
    endpoints: [{ ...configured, authorization: authorization ?? configured.authorization, ca }],
  });
}

/** Runs `use` against the registry that the options select, and then closes every connection. */
export const withRegistry = async <T>(
  options: SchemasOptions,
  use: (registry: RegistryApi) => Promise<T>,
): Promise<T> => withAccess(await accessOf(options), use);

export async function withAccess<T>(access: RegistryAccess, use: (registry: RegistryApi) => Promise<T>): Promise<T> {
  const session = new RegistrySession(access);
  try {
    return await use(new RegistryApi(session));
  } catch (cause) {
    const fault = access.fault();
    const isOwn = isTidemarkError(cause) && cause.code === "PEER_UNREACHABLE" && cause.message.startsWith(access.name);
    throw isOwn && fault !== null ? new TidemarkError(cause.code, `${cause.message}: ${fault}`, { cause }) : cause;
  } finally {
    session.close();
    access.close();
  }
}
