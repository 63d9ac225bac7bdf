import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import path from "node:path";
import { lockFile } from "#adapters/file-lock.ts";
import { type BucketSettings, storeLocation } from "#contract/object-store-settings.ts";
import { until } from "#testing/until.ts";
import { type ServerOptions, ServerProcess } from "./server-process.ts";
import { cacheFolder } from "../kubernetes/settings.ts";

/** A directory of the cache that all checkouts share. The first caller fills it with `install`, and others wait. */
export async function cached(name: string, install: (directory: string) => Promise<unknown>): Promise<string> {
  const directory = path.join(cacheFolder, name);
  if (existsSync(directory)) return directory;
  mkdirSync(cacheFolder, { recursive: true });
  const unlock = await until(`${name} is unlocked`, () => lockFile(`${directory}.lock`), { limitMs: Infinity });
  const fresh = `${directory}.${process.pid}.new`;
  try {
    if (existsSync(directory)) return directory;
    mkdirSync(fresh, { recursive: true });
    await install(fresh);
    renameSync(fresh, directory);
    return directory;
  } catch (cause) {
    rmSync(fresh, { recursive: true, force: true });
    throw new Error(`cannot install ${name}`, { cause });
  } finally {
    unlock();
  }
}

interface EmulatorOptions<Settings> extends ServerOptions {
  readonly settings: Settings & { readonly endpoint: string };
  readonly env: Readonly<Record<string, string>>;
  readonly secret: Readonly<Record<string, string>>;
  readonly serverEnv?: NodeJS.ProcessEnv;
  /** Resolves to the status of the response. */
  createBucket(): Promise<number | undefined>;
}

/** An emulator of a cloud's store, with one bucket. After `stop("SIGTERM")` it starts with the same data and port. */
export class Emulator<Settings extends BucketSettings = BucketSettings> extends ServerProcess {
  readonly endpoint: string;
  /** The credentials as environment variables. */
  readonly env: Readonly<Record<string, string>>;
  /** The credentials as the data of a Secret. */
  readonly secret: Readonly<Record<string, string>>;
  readonly #options: EmulatorOptions<Settings>;

  constructor(options: EmulatorOptions<Settings>) {
    super(options);
    this.endpoint = options.settings.endpoint;
    this.env = options.env;
    this.secret = options.secret;
    this.#options = options;
  }

  /** With the credentials of `env`. */
  settings(prefix = ""): Settings {
    return { ...this.#options.settings, prefix };
  }

  /** For `tidemark up --store`. */
  url(prefix = ""): string {
    return storeLocation(this.settings(prefix));
  }

  /** Resolves once the bucket exists. */
  start(): Promise<void> {
    const hasBucket = async (): Promise<boolean> => [200, 201, 409].includes((await this.#options.createBucket()) ?? 0);
    return this.launch(this.#options.serverEnv ?? {}, hasBucket);
  }
}
