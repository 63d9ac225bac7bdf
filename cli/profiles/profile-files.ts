import { homedir } from "node:os";
import path from "node:path";
import { TidemarkError } from "#base/errors.ts";
import { entriesOf, makeFolder, readText, removeFile, writeJson } from "../local/files.ts";

/** The options that a profile stores, by their attribute names. None of their values is a secret. */
export const PROFILE_FLAGS = {
  data: "--data",
  bootstrap: "--bootstrap",
  cluster: "--cluster",
  kubeconfig: "--kubeconfig",
  context: "--context",
  commandConfig: "--command-config",
  schemaRegistry: "--schema-registry",
  schemaRegistryAuthFile: "--schema-registry-auth-file",
  schemaRegistryCaFile: "--schema-registry-ca-file",
} as const;

export type ProfileKey = keyof typeof PROFILE_FLAGS;
export type Profile = { [Key in ProfileKey]?: string } & {
  /** Destructive commands need a confirmation. Older versions reject the field, so they cannot ignore it. */
  protected?: boolean;
};

export const PROFILE_KEYS = Object.keys(PROFILE_FLAGS) as ProfileKey[];

const SELECTORS = ["cluster", "bootstrap", "data", "commandConfig"] as const;
const NAME = /^[A-Za-z0-9][\w.-]{0,62}$/;
const EXTENSION = ".json";

export function reject(message: string): never {
  throw new TidemarkError("BAD_INPUT", message);
}

/** The option that decides which cluster the profile selects. */
export const selectorOf = (profile: Profile): ProfileKey | undefined =>
  SELECTORS.find((key) => profile[key] !== undefined);

/** The options with which `tidemark profiles set` stores the profile. */
export function optionWordsOf(profile: Profile): string[] {
  const words = PROFILE_KEYS.flatMap((key) => (profile[key] === undefined ? [] : [PROFILE_FLAGS[key], profile[key]]));
  return [...words, ...(profile.protected === true ? ["--protected"] : [])];
}

/** Each profile has its own file, so that concurrent changes and a damaged file affect no other profile. */
export class ProfileFiles {
  readonly #directory: string;

  constructor(env: NodeJS.ProcessEnv) {
    this.#directory = path.join(env["XDG_CONFIG_HOME"] || path.join(homedir(), ".config"), "tidemark", "profiles");
  }

  names(): string[] {
    const files = entriesOf(this.#directory).filter((file) => file.endsWith(EXTENSION));
    return files
      .map((file) => path.basename(file, EXTENSION))
      .filter((name) => NAME.test(name))
      .sort();
  }

  /** @throws TidemarkError BAD_INPUT if the profile is missing or invalid. */
  read(name: string): Profile {
    const file = this.#fileOf(name);
    const profile = objectIn(readText(file) ?? this.#rejectMissing(name));
    const invalid = (problem: string): never =>
      reject(`${file}: ${problem}; replace it with \`tidemark profiles set\``);
    if (profile === null) return invalid("is not a JSON object");
    const { protected: isProtected = false, ...options } = profile as Record<string, unknown>;
    if (typeof isProtected !== "boolean") invalid("protected must be true or false");
    for (const [key, value] of Object.entries(options)) {
      if (!Object.hasOwn(PROFILE_FLAGS, key)) invalid(`has the unknown field ${key}`);
      if (typeof value !== "string" || value === "") invalid(`${key} must be a non-empty string`);
    }
    return selectorOf(profile) === undefined ? invalid("selects no cluster") : profile;
  }

  write(name: string, profile: Profile): void {
    const file = this.#fileOf(name);
    makeFolder(this.#directory);
    writeJson(file, profile, { survivesPowerCut: true });
  }

  delete(name: string): void {
    const file = this.#fileOf(name);
    if (!this.names().includes(name)) this.#rejectMissing(name);
    removeFile(file);
  }

  #fileOf(name: string): string {
    if (!NAME.test(name)) reject("a profile name must be a letter or digit, then up to 62 letters, digits, ., _ or -");
    return path.join(this.#directory, name + EXTENSION);
  }

  #rejectMissing(name: string): never {
    const names = this.names();
    const advice = names.length === 0 ? "create it with `tidemark profiles set`" : `available: ${names.join(", ")}`;
    return reject(`profile ${name} does not exist; ${advice}`);
  }
}

function objectIn(text: string): object | null {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && !Array.isArray(value) ? value : null;
  } catch {
    return null;
  }
}
