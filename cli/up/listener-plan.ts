import { isIP } from "node:net";
import { hostname } from "node:os";
import { TidemarkError } from "#base/errors.ts";
import type { Address } from "#ports/network.ts";

/** An entry of `--listeners` or `--advertised-listeners`. The host may be empty. */
export interface NamedAddress extends Address {
  readonly name: string;
}

export interface ListenerFlags {
  readonly listeners?: readonly NamedAddress[] | undefined;
  readonly advertisedListeners?: readonly NamedAddress[] | undefined;
  /** The bind address of the HTTP API, and of the listeners if `listeners` is absent. */
  readonly bind: string;
}

export interface Listener {
  readonly name: string;
  readonly bind: Address;
  readonly advertised: Address;
}

export const LOCAL_HOST = "127.0.0.1";
export const ALL_INTERFACES = "0.0.0.0";
const PORT_MAX = 65_535;

function reject(message: string): never {
  throw new TidemarkError("BAD_INPUT", message);
}

export const isWildcard = (host: string): boolean => /^[0.:]+$/.test(host);
/** An IPv6 zone (`%eth0`) has no meaning for a client or in a certificate. */
export const isHost = (host: string): boolean =>
  (isIP(host) !== 0 && !host.includes("%")) || /^\w[\w.-]{0,252}$/.test(host);

/** Parses Kafka's `NAME://host:port`, whose names are case-insensitive. Null if the text is malformed. */
export function parseListener(text: string): NamedAddress | null {
  const [, name, ipv6, host = ipv6 ?? "", digits] = /^([\w-]{1,64}):\/\/(?:\[(.+)\]|([^:]*)):(\d+)$/.exec(text) ?? [];
  const port = Number(digits);
  if (name === undefined || port < 1 || port > PORT_MAX || (host !== "" && !isHost(host))) return null;
  return { name: name.toUpperCase(), host: host.toLowerCase(), port };
}

/** Whether brokers have listeners besides the loopback listener. */
export const hasListeners = ({ listeners, advertisedListeners, bind }: ListenerFlags): boolean =>
  listeners !== undefined || advertisedListeners !== undefined || bind !== LOCAL_HOST;

/** Whether the flags give all ports, so that `--port` and the Cluster's port cannot apply. */
export const setsPorts = ({ listeners, advertisedListeners = [] }: ListenerFlags): boolean =>
  listeners !== undefined || advertisedListeners.length > 1;

/** Broker N adds N to the bind port and to the advertised port. */
export const listenerOfBroker = ({ name, bind, advertised }: Listener, id: number): Listener => ({
  name,
  bind: { host: bind.host, port: bind.port + id },
  advertised: { host: advertised.host, port: advertised.port + id },
});

/**
 * The listeners of broker 0, without the loopback listener. `port` applies unless the flags set the ports.
 * @throws TidemarkError BAD_INPUT
 */
export function planListeners(flags: ListenerFlags, { port, brokers }: { port: number; brokers: number }): Listener[] {
  if (!hasListeners(flags)) return [];
  if (port === 0) reject("--port 0 works only on the default loopback listener; choose a port");
  const { advertisedListeners: advertised = [], bind: host } = flags;
  const implied = setsPorts(flags) ? advertised : [{ name: advertised[0]?.name ?? "PLAINTEXT", port }];
  const bound = flags.listeners ?? implied.map((one) => ({ ...one, host }));
  for (const { name, host } of advertised) {
    if (!bound.some((one) => one.name === name)) {
      reject(`advertised listener ${name} is not among the listeners; add it to the listeners, or remove it`);
    }
    if (isWildcard(host)) {
      const remedy = "advertise the host that clients use, such as localhost or the container's name";
      reject(`listener ${name} advertises ${host}, to which clients cannot connect; ${remedy}`);
    }
  }
  const listeners = bound.map(({ name, host, port }): Listener => {
    const bind = { host: host || ALL_INTERFACES, port };
    const byDefault = { host: isWildcard(bind.host) ? "localhost" : host, port };
    const given = advertised.find((one) => one.name === name) ?? byDefault;
    return { name, bind, advertised: { host: given.host || hostname(), port: given.port } };
  });
  checkPortRanges(listeners, brokers);
  return listeners;
}

function checkPortRanges(listeners: readonly Listener[], brokers: number): void {
  const rule = brokers === 1 ? "" : " (broker N adds N to each port)";
  const remedy = brokers === 1 ? "give each listener its own port" : `choose ports that are at least ${brokers} apart`;
  for (const [index, { name, bind, advertised }] of listeners.entries()) {
    if (Math.max(bind.port, advertised.port) + brokers - 1 > PORT_MAX) {
      reject(`the ports of listener ${name} exceed ${PORT_MAX}${rule}; choose a lower port`);
    }
    for (const other of listeners.slice(0, index)) {
      const distance = other.advertised.host === advertised.host ? other.advertised.port - advertised.port : 0;
      // As in Kafka, two listeners may advertise one address, but two brokers must not.
      const confusesBrokers = distance !== 0 && Math.abs(distance) < brokers;
      if (confusesBrokers || Math.abs(other.bind.port - bind.port) < brokers) {
        reject(`the ports of listeners ${other.name} and ${name} overlap${rule}; ${remedy}`);
      }
    }
  }
}

/** In Kafka, such a name selects the security protocol. It must not suggest security that the cluster lacks. */
export function checkProtocolNames(listeners: readonly Listener[], has: { tls: boolean; sasl: boolean }): void {
  for (const { name } of listeners) {
    const lacksTls = ["SSL", "SASL_SSL"].includes(name) && !has.tls;
    const lacksSasl = ["SASL_PLAINTEXT", "SASL_SSL"].includes(name) && !has.sasl;
    if (!lacksTls && !lacksSasl) continue;
    reject(`listener ${name} would run without ${lacksTls ? "TLS" : "SASL"}; add --secure, or rename the listener`);
  }
}
