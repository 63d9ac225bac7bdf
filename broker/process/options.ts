import { type BrokerId, brokerId } from "#base/ids.ts";
import type { AuthorizationRules } from "../security/access-control.ts";
import type { ListenerLogins } from "../security/authentication.ts";
import { OptionsReader } from "./options-reader.ts";
import { authorizationOf, loginsOf } from "./security-options.ts";
import { isLogLevel, type LogLevel } from "#adapters/winston-logger.ts";
import type { ObjectStoreSettings } from "#contract/object-store-settings.ts";
import { objectStoreOf, type RestoreOptions, restoreOf } from "./store-options.ts";
import type { Address } from "#ports/network.ts";

/** The options that a local broker and a broker in a pod have in common. */
export interface CommonOptions {
  readonly brokerId: BrokerId;
  /** "": with a new data folder the broker joins the cluster that the controller names. */
  readonly clusterId: string;
  readonly controller: Address;
  /** The cluster's static configuration, by Kafka's keys. */
  readonly config: Readonly<Record<string, string>>;
  /** The ACL authorization settings; null if authorization is disabled. */
  readonly authorization: AuthorizationRules | null;
  readonly objectStore: ObjectStoreSettings | null;
  readonly restore: RestoreOptions | null;
  readonly logLevel: LogLevel;
}

/** The options file of a broker process, written by the local supervisor (`tidemark up`). */
export interface BrokerOptions extends CommonOptions {
  readonly dataFolder: string;
  /** Where it listens for clients; port 0 = any free one. */
  readonly kafka: Address & {
    readonly listener: string;
    readonly advertisedHost: string;
    readonly tls: boolean;
    /** How its clients log in; null: they need not. */
    readonly logins: ListenerLogins | null;
    /** Further listeners with the same TLS and authentication settings. */
    readonly additional: readonly { readonly name: string; readonly bind: Address; readonly advertised: Address }[];
  };
  readonly http: Address;
  /** Where the HTTP API listens; null: nowhere. */
  readonly api: (Address & { readonly tls: boolean; readonly mustLogIn: boolean }) | null;
  readonly rack: string | null;
  /** File with the cluster's internal token. */
  readonly tokenFile: string;
  /** Folder of the certificate; null: no TLS. */
  readonly tlsFolder: string | null;
  /**
   * Names the copy, where the data folder is a copy of another one; "" otherwise. A copy may lack writes that the
   * original still had in the page cache.
   */
  readonly copy: string;
}

/**
 * Reads the options file's content.
 * @throws TidemarkError BAD_INPUT naming the field and what it must be.
 */
export function parseBrokerOptions(json: string, source: string): BrokerOptions {
  const reader: OptionsReader = new OptionsReader(source);
  const value = reader.json(json);
  const keys = [
    "brokerId",
    "dataFolder",
    "clusterId",
    "controller",
    "kafka",
    "http",
    "api",
    "rack",
    "config",
    "logLevel",
    "authorization",
    "tokenFile",
    "tlsFolder",
    "copy",
    "objectStore",
    "restore",
  ];
  const root = reader.object(value, "the file", keys);
  const kafka = reader.object(root["kafka"], "kafka", [
    "host",
    "port",
    "listener",
    "advertisedHost",
    "tls",
    "authentication",
    "additional",
  ]);
  const level = root["logLevel"] ?? "info";
  if (!isLogLevel(level)) reader.fail("logLevel must be debug, info, warn or error");
  return {
    brokerId: brokerId(reader.number(root["brokerId"], "brokerId", 2 ** 31 - 1)),
    dataFolder: reader.text(root["dataFolder"], "dataFolder"),
    clusterId: reader.text(root["clusterId"], "clusterId"),
    controller: reader.address(reader.object(root["controller"], "controller", ["host", "port"]), "controller"),
    kafka: {
      ...reader.address(kafka, "kafka"),
      listener: reader.text(kafka["listener"] ?? "PLAINTEXT", "kafka.listener"),
      advertisedHost: reader.text(kafka["advertisedHost"] ?? kafka["host"], "kafka.advertisedHost"),
      tls: kafka["tls"] === true,
      logins: loginsOf(reader, kafka["authentication"], "kafka.authentication"),
      additional: additionalOf(reader, kafka["additional"] ?? []),
    },
    http: reader.address(reader.object(root["http"], "http", ["host", "port"]), "http"),
    api: apiOf(reader, root["api"]),
    rack: root["rack"] === undefined || root["rack"] === null ? null : reader.text(root["rack"], "rack"),
    config: reader.map(root["config"] ?? {}, "config"),
    authorization: authorizationOf(reader, root["authorization"]),
    tokenFile: reader.text(root["tokenFile"], "tokenFile"),
    tlsFolder: root["tlsFolder"] === undefined ? null : reader.text(root["tlsFolder"], "tlsFolder"),
    copy: reader.text(root["copy"] ?? "", "copy"),
    objectStore: objectStoreOf(reader, root["objectStore"]),
    restore: restoreOf(reader, root["restore"]),
    logLevel: level,
  };
}

function additionalOf(reader: OptionsReader, value: unknown): BrokerOptions["kafka"]["additional"] {
  if (!Array.isArray(value)) return reader.fail("kafka.additional must be a list");
  return value.map((entry: unknown, index) => {
    const path = `kafka.additional[${index}]`;
    const fields = reader.object(entry, path, ["name", "bind", "advertised"]);
    const address = (key: string): Address =>
      reader.address(reader.object(fields[key], `${path}.${key}`, ["host", "port"]), `${path}.${key}`);
    const name = reader.text(fields["name"], `${path}.name`);
    return { name, bind: address("bind"), advertised: address("advertised") };
  });
}

function apiOf(reader: OptionsReader, value: unknown): BrokerOptions["api"] {
  if (value === undefined || value === null) return null;
  const api = reader.object(value, "api", ["host", "port", "tls", "mustLogIn"]);
  return { ...reader.address(api, "api"), tls: api["tls"] === true, mustLogIn: api["mustLogIn"] === true };
}
