import { TidemarkError } from "#base/errors.ts";
import { brokerId } from "#base/ids.ts";
import { type AddressParts, filledAddress } from "#contract/address-template.ts";
import { validateStaticConfig } from "#contract/config-validation.ts";
import { isLogLevel } from "#adapters/winston-logger.ts";
import type { CommonOptions } from "./options.ts";
import { objectStoreOf, restoreOf } from "./store-options.ts";
import type { Address } from "#ports/network.ts";
import { OptionsReader } from "./options-reader.ts";
import type { ListenerLogins } from "../security/authentication.ts";
import { authorizationOf, loginsOf } from "./security-options.ts";

/** A port for clients, and the address at which they reach it. */
export interface PodListener {
  readonly name: string;
  readonly port: number;
  readonly advertisedHost: string;
  readonly advertisedPort: number;
  /** How its clients log in; null: they need not. */
  readonly logins: ListenerLogins | null;
  /** Null: plaintext. */
  readonly tls: PodTls | null;
}

export interface PodTls {
  /** The operator is about to write a certificate that is valid for this pod's address, if there is none yet. */
  readonly awaitsHost: boolean;
}

/** The HTTP API of a pod. */
export interface PodApi {
  readonly port: number;
  readonly hasTls: boolean;
  /** Its clients log in, whatever listeners demand. */
  readonly mustLogIn: boolean;
}

/** The options of a broker in a pod, from its mounted file and its environment. */
export interface PodOptions extends CommonOptions {
  readonly listeners: readonly PodListener[];
  /** Where other processes reach it: the pod's own address, never a Service's. */
  readonly http: Address;
  /** Null: it is not served. */
  readonly api: PodApi | null;
}

const KEYS = [
  "clusterId",
  "controller",
  "listeners",
  "http",
  "api",
  "config",
  "authorization",
  "objectStore",
  "restore",
  "logLevel",
];
const LISTENER_KEYS = ["name", "port", "advertisedHost", "advertisedPort", "authentication", "tls", "brokers"];
const PORT_MAX = 65_535;

/**
 * Reads broker.json for the pod that `env` describes.
 * @throws TidemarkError BAD_INPUT naming the field or variable and what it must be.
 */
export function podOptions(json: string, env: NodeJS.ProcessEnv, source: string): PodOptions {
  const reader: OptionsReader = new OptionsReader(source);
  const names = namesOf(env);
  const id = Number(names.ordinal);
  const root = reader.object(reader.json(json), "the file", KEYS);
  const controller = reader.object(root["controller"], "controller", ["host", "port", "path"]);
  const http = reader.object(root["http"], "http", ["port"]);
  const level = root["logLevel"] ?? "info";
  if (!isLogLevel(level)) reader.fail("logLevel must be debug, info, warn or error");
  const config = reader.map(root["config"] ?? {}, "config");
  const problem = validateStaticConfig(config);
  if (problem !== null) reader.fail(`config: ${problem}`);
  return {
    brokerId: brokerId(id),
    clusterId: reader.text(root["clusterId"] ?? "", "clusterId"),
    controller: {
      ...reader.address(controller, "controller"),
      path: reader.text(controller["path"] ?? "", "controller.path"),
    },
    listeners: listenersOf(reader, root["listeners"], { id, names }),
    http: { host: names.podIp, port: reader.number(http["port"], "http.port", PORT_MAX) },
    api: apiOf(reader, root["api"]),
    config,
    authorization: authorizationOf(reader, root["authorization"]),
    objectStore: objectStoreOf(reader, root["objectStore"]),
    restore: restoreOf(reader, root["restore"]),
    logLevel: level,
  };
}

function apiOf(reader: OptionsReader, value: unknown): PodApi | null {
  if (value === undefined) return null;
  const api = reader.object(value, "api", ["port", "tls", "mustLogIn"]);
  return {
    port: reader.number(api["port"], "api.port", PORT_MAX),
    hasTls: tlsOf(reader, api["tls"], "api.tls") !== null,
    mustLogIn: api["mustLogIn"] === true,
  };
}

function tlsOf(reader: OptionsReader, value: unknown, path: string): PodTls | null {
  if (value === undefined) return null;
  return { awaitsHost: reader.object(value, path, ["awaitsHost"])["awaitsHost"] === true };
}

function namesOf(env: NodeJS.ProcessEnv): AddressParts {
  const need = (name: string): string => {
    const value = env[name] ?? "";
    if (value === "") throw new TidemarkError("BAD_INPUT", `${name} must be set from the pod's fields (downward API)`);
    return value;
  };
  const pod = need("POD_NAME");
  const ordinal = /-(\d{1,9})$/.exec(pod)?.[1];
  if (ordinal === undefined) {
    throw new TidemarkError("BAD_INPUT", `POD_NAME ${pod} must end with -NUMBER, like the name of a StatefulSet pod`);
  }
  return {
    pod,
    ordinal,
    podIp: need("POD_IP"),
    nodeName: env["NODE_NAME"] ?? "",
    nodeIp: env["NODE_IP"] ?? "",
    namespace: need("POD_NAMESPACE"),
  };
}

function listenersOf(reader: OptionsReader, value: unknown, at: { id: number; names: AddressParts }): PodListener[] {
  if (!Array.isArray(value) || value.length === 0) reader.fail("listeners must contain at least one listener");
  const listeners = (value as unknown[]).map((one, index) => listenerOf(reader, one, { ...at, index }));
  for (const field of ["name", "port"] as const) {
    const twice = listeners.find((one, index) => listeners.findIndex((other) => other[field] === one[field]) < index);
    if (twice !== undefined) reader.fail(`two listeners have the same ${field} ${twice[field]}`);
  }
  return listeners;
}

function listenerOf(
  reader: OptionsReader,
  value: unknown,
  { id, names, index }: { id: number; names: AddressParts; index: number },
): PodListener {
  const path = `listeners[${index}]`;
  const listener = reader.object(value, path, LISTENER_KEYS);
  const port = reader.number(listener["port"], `${path}.port`, PORT_MAX);
  const given: unknown = listener["brokers"] ?? [];
  if (!Array.isArray(given)) reader.fail(`${path}.brokers must be a list`);
  const all = given.map((one) => reader.object(one, `${path}.brokers`, ["broker", "host", "port"]));
  const own = all.find((one) => one["broker"] === id) ?? {};
  // An address given for this broker alone overrides the one for all brokers.
  const host = own["host"] ?? listener["advertisedHost"] ?? "{podIp}";
  return {
    name: reader.text(listener["name"], `${path}.name`),
    port,
    advertisedHost: filled(reader, reader.text(host, `${path}.advertisedHost`), { names, path }),
    advertisedPort: portOf(reader, own["port"] ?? listener["advertisedPort"] ?? port, { names, path }),
    logins: loginsOf(reader, listener["authentication"], `${path}.authentication`),
    tls: tlsOf(reader, listener["tls"], `${path}.tls`),
  };
}

function portOf(reader: OptionsReader, value: unknown, at: { names: AddressParts; path: string }): number {
  if (typeof value !== "string") return reader.number(value, `${at.path}.advertisedPort`, PORT_MAX);
  const text = filled(reader, value, at);
  // `31000+{ordinal}` gives each broker a port of its own.
  const sum = text.split("+").map((part) => (/^\s*\d+\s*$/.test(part) ? Number(part) : Number.NaN));
  return reader.number(
    sum.reduce((total, part) => total + part, 0),
    `${at.path}.advertisedPort`,
    PORT_MAX,
  );
}

function filled(
  reader: OptionsReader,
  template: string,
  { names, path }: { names: AddressParts; path: string },
): string {
  return filledAddress(template, (name, whole) => {
    const value = Object.hasOwn(names, name) ? names[name as keyof AddressParts] : undefined;
    if (value === undefined) return reader.fail(`${path}: ${whole} must be one of ${Object.keys(names).join(", ")}`);
    return value === "" ? reader.fail(`${path}: ${name} is not set for this pod`) : value;
  });
}
