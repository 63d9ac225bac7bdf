import { existsSync, statSync } from "node:fs";
import path from "node:path";
import { isTidemarkError } from "#base/errors.ts";
import { rejectKubernetesOptions } from "../client/broker-access.ts";
import { clientConfigIn } from "../client/client-security.ts";
import { registrySettings } from "../client/registry-options.ts";
import { bootstrapOf } from "../client/running.ts";
import { endWithReader, FAILED, warn } from "../terminal/exit.ts";
import { type Output, print } from "../terminal/table.ts";
import {
  optionWordsOf,
  type Profile,
  PROFILE_FLAGS,
  PROFILE_KEYS,
  ProfileFiles,
  type ProfileKey,
  reject,
  selectorOf,
} from "./profile-files.ts";

interface OutputOptions {
  readonly output: Output;
}

const PATH_KEYS = ["data", "kubeconfig", "commandConfig", "schemaRegistryAuthFile", "schemaRegistryCaFile"];

const optionsText = (profile: Profile): string => optionWordsOf(profile).join(" ");

/** Errors do not quote the value, which may be a secret that was passed in place of its file. */
function storedValue(key: ProfileKey, value: string): string {
  if (value.trim() === "") reject(`${PROFILE_FLAGS[key]} must not be empty`);
  if (!PATH_KEYS.includes(key)) return value;
  const stats = existsSync(value) ? statSync(value) : null;
  const [kind, isOfKind] = key === "data" ? ["directory", stats?.isDirectory()] : ["regular file", stats?.isFile()];
  if (isOfKind !== true) reject(`${PROFILE_FLAGS[key]} must name an existing ${kind}`);
  return path.resolve(value);
}

/** The profile for these options, validated without a connection. @throws TidemarkError BAD_INPUT */
export async function profileOf(options: Profile): Promise<Profile> {
  const profile: Profile = {};
  for (const key of PROFILE_KEYS) {
    const value = options[key];
    if (value !== undefined) profile[key] = storedValue(key, value);
  }
  const { bootstrap, cluster, kubeconfig = null, context = null, commandConfig } = profile;
  const selector = selectorOf(profile);
  const config = commandConfig === undefined ? null : clientConfigIn(commandConfig);
  if (selector === undefined || (selector === "commandConfig" && config?.bootstrap === null)) {
    reject("specify --bootstrap, --cluster, --data, or a --command-config that has bootstrap.servers");
  }
  // Both reject an address that contains credentials.
  if (bootstrap !== undefined) bootstrapOf(bootstrap);
  registrySettings(profile);
  if (cluster === undefined) {
    rejectKubernetesOptions(profile);
    return profile;
  }
  // A later change of kubectl's context, namespace or KUBECONFIG must not redirect the profile. Kubeconfigs of
  // different clusters often use the same context name, such as `default`.
  const { fileDefining, readKubeconfig } = await import("../client/kubernetes/kubeconfig.ts");
  const current = readKubeconfig({ file: kubeconfig, context }, process.env);
  const qualified = cluster.includes("/") ? cluster : `${current.namespace}/${cluster}`;
  const file = kubeconfig ?? fileDefining(current, process.env);
  return { ...profile, cluster: qualified, context: current.context, ...(file !== null && { kubeconfig: file }) };
}

/** False for a missing or invalid profile, which `set` must still be able to write. */
function isProtected(files: ProfileFiles, name: string): boolean {
  try {
    return files.read(name).protected === true;
  } catch (error) {
    if (isTidemarkError(error)) return false;
    throw error;
  }
}

/** `tidemark profiles set`. */
export async function setProfile(name: string, options: Profile & OutputOptions): Promise<void> {
  const files = new ProfileFiles(process.env);
  const profile = { ...(await profileOf(options)), ...(options.protected === true && { protected: true }) };
  const outcome = files.names().includes(name) ? "replaced" : "created";
  const losesProtection = options.protected !== true && isProtected(files, name);
  files.write(name, profile);
  if (losesProtection) warn(`warning: profile ${name} is no longer protected; to keep the protection, add --protected`);
  print(options.output, {
    json: { name, ...profile },
    rows: [[`${outcome} profile ${name}: ${optionsText(profile)}`]],
  });
}

/** `tidemark profiles list`. Prints the valid profiles, and fails if any is invalid. */
export function listProfiles({ output }: OutputOptions): void {
  endWithReader();
  const files = new ProfileFiles(process.env);
  const profiles = files.names().flatMap((name) => {
    try {
      return [{ name, ...files.read(name) }];
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      warn(error.message);
      process.exitCode = FAILED;
      return [];
    }
  });
  const rows = profiles.map((profile) => [profile.name, optionsText(profile)]);
  print(output, { json: profiles, rows: [["PROFILE", "OPTIONS"], ...rows] });
}

/** `tidemark profiles delete`. */
export function deleteProfile(name: string, { output }: OutputOptions): void {
  new ProfileFiles(process.env).delete(name);
  print(output, { json: { deleted: name }, rows: [[`profile ${name} is deleted`]] });
}
