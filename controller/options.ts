import { TidemarkError } from "#base/errors.ts";
import { parseJson, isObject, textMap } from "#base/shape.ts";
import { type BackupOptions, backupOptionsShape, NO_BACKUP_OPTIONS } from "#contract/backup-options.ts";
import { DEFAULT_MOVE_OPTIONS, type MoveOptions } from "#contract/balancing.ts";
import { validateStaticConfig } from "#contract/config-validation.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { moveOptionsShape } from "#contract/move-settings.ts";
import type { Address } from "#ports/network.ts";

/** Options that the supervisor gives a controller process. */
export interface ControllerProcessOptions {
  readonly dataFolder: string;
  /** "" = the folder's, or, in a new one, one of its own making. */
  readonly clusterId: string;
  /** Where it listens and brokers reach it; port 0 = any free one. */
  readonly http: Address;
  /** The cluster's static configuration: Kafka's keys. */
  readonly config: ConfigMap;
  /** Recover lost metadata from the brokers. */
  readonly recover: boolean;
  /** File with the cluster's internal token. */
  readonly tokenFile: string;
  /** Folder of the certificate; null: no TLS. */
  readonly tlsFolder: string | null;
  /** Where the cluster's brokers are, and nowhere else; null: wherever they registered from. */
  readonly brokers: readonly BrokerPlace[] | null;
  readonly backup?: BackupOptions;
  readonly moves: MoveOptions;
  readonly logLevel: "debug" | "info" | "warn" | "error";
}

/** What one broker of the cluster is started with. */
export interface BrokerPlace {
  readonly id: number;
  readonly kafka: Address;
  /** The advertised addresses of its other listeners. */
  readonly advertised?: readonly Address[];
  readonly http: Address;
}

const KEYS: readonly string[] = [
  "dataFolder",
  "clusterId",
  "http",
  "config",
  "recover",
  "tokenFile",
  "tlsFolder",
  "brokers",
  "backup",
  "moves",
  "logLevel",
];

const isSame = (a: Address, b: Address): boolean => a.host === b.host && a.port === b.port;

/** Whether a broker that registered earlier did so from where the cluster's brokers are now. */
export function isAmong(
  places: readonly BrokerPlace[],
  { id, http, endpoints }: { id: number; http: Address; endpoints: readonly Address[] },
): boolean {
  const place = places.find((one) => one.id === id);
  if (place === undefined || !isSame(place.http, http)) return false;
  const current = [place.kafka, ...(place.advertised ?? [])];
  return endpoints.every((endpoint) => current.some((one) => isSame(one, endpoint)));
}

const isPlace = (value: unknown): value is BrokerPlace => {
  const { id, kafka, http } = (value ?? {}) as { id?: unknown; kafka?: Partial<Address>; http?: Partial<Address> };
  return typeof id === "number" && typeof kafka?.port === "number" && typeof http?.port === "number";
};

/**
 * Reads the options file's content.
 * @throws TidemarkError BAD_INPUT naming the field and what it must be.
 */
export function parseControllerOptions(json: string, source: string): ControllerProcessOptions {
  const fail = (what: string): never => {
    throw new TidemarkError("BAD_INPUT", `${source}: ${what}`);
  };
  const root = parseJson(json);
  if (root === undefined) return fail("is not valid JSON");
  if (!isObject(root)) return fail("must be an object");
  for (const key of Object.keys(root)) if (!KEYS.includes(key)) fail(`has an unknown field "${key}"`);
  const {
    dataFolder,
    clusterId = "",
    http,
    config = {},
    recover = false,
    tokenFile,
    tlsFolder = null,
    brokers = null,
    backup = NO_BACKUP_OPTIONS,
    moves = DEFAULT_MOVE_OPTIONS,
    logLevel = "info",
  } = root;
  if (typeof dataFolder !== "string" || dataFolder === "") return fail("dataFolder must be the path of a directory");
  if (typeof clusterId !== "string") return fail("clusterId must be a string");
  if (typeof tokenFile !== "string" || tokenFile === "") return fail("tokenFile must be the path of a file");
  if (tlsFolder !== null && typeof tlsFolder !== "string") return fail("tlsFolder must be the path of a directory");
  if (!isObject(http) || typeof http["host"] !== "string") return fail("http must have a host and a port");
  const port = http["port"];
  if (!Number.isInteger(port) || (port as number) < 0 || (port as number) > 65_535) {
    return fail("http.port must be an integer from 0 to 65535");
  }
  if (!textMap(config)) return fail("config must be an object of strings");
  const problem = validateStaticConfig(config as ConfigMap);
  if (problem !== null) fail(`config: ${problem}`);
  if (typeof recover !== "boolean") return fail("recover must be true or false");
  if (brokers !== null && !(Array.isArray(brokers) && brokers.every(isPlace))) {
    return fail("brokers must be a list of id, kafka and http");
  }
  if (!backupOptionsShape(backup)) return fail("backup must have a name, settings and restore");
  if (!moveOptionsShape(moves)) return fail("moves must have balancing, isPaused and isRolling");
  if (logLevel !== "debug" && logLevel !== "info" && logLevel !== "warn" && logLevel !== "error") {
    return fail("logLevel must be debug, info, warn or error");
  }
  const address: Address = { host: http["host"], port: port as number };
  return {
    dataFolder,
    clusterId,
    http: address,
    config: config as ConfigMap,
    recover,
    tokenFile,
    tlsFolder,
    brokers,
    backup: backup as BackupOptions,
    moves: moves as MoveOptions,
    logLevel,
  };
}
