import { dataOf, type KubernetesObject } from "../ports/kubernetes.ts";
import { configKeyOf, securitySettingsOf } from "./broker-json.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { canonical } from "./hash.ts";
import { HTTP_ENDPOINT } from "./listener-endpoints.ts";

export const PROTECTIONS = ["tls", "authentication", "authorization"] as const;
export type ProtectionName = (typeof PROTECTIONS)[number];

/** What one listener, or the HTTP API, requires of its clients. */
export interface PortProtection {
  /** Name of the listener, or `HTTP_ENDPOINT`. */
  readonly name: string;
  readonly port: number;
  readonly tls: boolean;
  /** Every client must authenticate. */
  readonly authentication: boolean;
}

/** What a broker requires of its clients. The security record stores it as JSON: only add optional fields. */
export interface Protection {
  readonly ports: readonly PortProtection[];
  readonly authorization: "Enforce" | "Report" | "None";
  /** User:ANONYMOUS is a superuser. */
  readonly isAnonymousSuperUser: boolean;
}

/** The security settings in a broker's configuration file, as every release writes them. */
interface Settings {
  readonly listeners: readonly {
    readonly name: string;
    readonly port: number;
    readonly tls?: object | undefined;
    readonly authentication?: {
      readonly mechanisms: readonly string[];
      readonly certificates?: { readonly mode?: string };
    };
  }[];
  readonly api?: { readonly port?: number; readonly tls?: object; readonly mustLogIn?: boolean };
  readonly authorization?: { readonly mode: string; readonly superUsers: readonly string[] };
}

function requiresAuthentication({ authentication }: Settings["listeners"][number]): boolean {
  if (authentication === undefined) return false;
  const { mechanisms, certificates } = authentication;
  return mechanisms.length > 0 || (certificates !== undefined && certificates.mode !== "Requested");
}

function protectionIn({ listeners, api, authorization }: Settings): Protection {
  const ports = listeners.map((listener) => ({
    name: listener.name,
    port: listener.port,
    tls: listener.tls !== undefined,
    authentication: requiresAuthentication(listener),
  }));
  if (api !== undefined) {
    const authentication = api.mustLogIn === true || listeners.every(requiresAuthentication);
    ports.push({ name: HTTP_ENDPOINT, port: api.port ?? 0, tls: api.tls !== undefined, authentication });
  }
  return {
    ports,
    authorization: authorization === undefined ? "None" : authorization.mode === "Report" ? "Report" : "Enforce",
    isAnonymousSuperUser: authorization?.superUsers.includes("User:ANONYMOUS") === true,
  };
}

/** @param cluster  with `security` written out: see `securedCluster`. */
export const protectionOf = (cluster: ClusterResource): Protection => protectionIn(securitySettingsOf(cluster));

function settingsAt<T>(configMap: KubernetesObject | null, hash: string | null, read: (one: Settings) => T): T | null {
  const text = hash === null ? undefined : dataOf(configMap)[configKeyOf(hash)];
  try {
    return typeof text === "string" ? read(JSON.parse(text) as Settings) : null;
  } catch {
    // Edited by hand: a broker cannot start with it either.
    return null;
  }
}

/** Of brokers that start with this version of the configuration; null if the ConfigMap does not have it. */
export const protectionAt = (configMap: KubernetesObject | null, configHash: string | null): Protection | null =>
  settingsAt(configMap, configHash, protectionIn);

function accessRulesIn({ listeners, api, authorization }: Settings): string {
  const logins = listeners.map(({ port, authentication }) => ({ port, authentication }));
  return canonical({ logins, mustLogIn: api?.mustLogIn, authorization });
}

/** A text that changes with the credentials that a port accepts, and with the authorization settings. */
export const accessRulesOf = (cluster: ClusterResource): string => accessRulesIn(securitySettingsOf(cluster));

/** Like `protectionAt`, for `accessRulesOf`. */
export const accessRulesAt = (configMap: KubernetesObject | null, configHash: string | null): string | null =>
  settingsAt(configMap, configHash, accessRulesIn);

/** Whether the protection applies to every client. */
export const isEnforced = ({ ports, authorization }: Protection, name: ProtectionName): boolean =>
  name === "authorization" ? authorization === "Enforce" : ports.every((port) => port[name]);

/** Whether ACLs apply also to clients that do not authenticate. */
export const restrictsEveryClient = ({ authorization, isAnonymousSuperUser }: Protection): boolean =>
  authorization === "Enforce" && !isAnonymousSuperUser;

export interface LostProtection {
  readonly name: ProtectionName;
  /** Null for authorization, which applies to the whole cluster. */
  readonly port: string | null;
}

/**
 * The protections of `before` that `after` lacks. A port is the same one if it has the same name or number. An added
 * port loses nothing, unless it replaces listeners that were all protected and no protected listener is left.
 */
export function lostProtections({ before, after }: { before: Protection; after: Protection }): LostProtection[] {
  const listeners = ({ ports }: Protection) => ports.filter(({ name }) => name !== HTTP_ENDPOINT);
  const ofPorts = (["tls", "authentication"] as const).flatMap((name) => {
    const hadAll = before.ports.length > 0 && listeners(before).every((one) => one[name]);
    const isGone = hadAll && !listeners(after).some((one) => one[name]);
    const hadIt = (port: PortProtection): boolean => {
      const same = before.ports.filter((one) => one.name === port.name || one.port === port.port);
      return same.length === 0 ? isGone : same.some((one) => one[name]);
    };
    return after.ports.filter((port) => !port[name] && hadIt(port)).map((port) => ({ name, port: port.name }));
  });
  const isAuthorizationLost = before.authorization === "Enforce" && after.authorization === "None";
  return isAuthorizationLost ? [...ofPorts, { name: "authorization", port: null }] : ofPorts;
}

export const portText = (name: string): string => (name === HTTP_ENDPOINT ? "the HTTP API" : `listener ${name}`);
