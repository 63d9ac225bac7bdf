import { type ConsoleSettings, SAMPLER_USER } from "#contract/console-settings.ts";
import { principalOf } from "#contract/users.ts";
import { type ConsoleSpec, IDLE_TIMEOUT_SECONDS } from "../resources/console.ts";
import type { OidcSpec } from "../resources/console-oidc.ts";
import { type Listener, listenersOf } from "./broker-json.ts";
import {
  acceptsAnonymous,
  acceptsLogin,
  bestListener,
  passwordMechanismOf,
  requiresCertificate,
  saslOf,
  serviceAddressOf,
} from "./component-listener.ts";
import { oidcListenerProblem, oidcSettingsOf, oidcUrlProblem, withFinalSlash } from "./console-oidc.ts";
import { namespaceOf } from "./context.ts";
import type { ClusterResource } from "./custom-resources.ts";
import type { Endpoint } from "./listener-endpoints.ts";
import { namesOf, serviceHostsOf } from "./naming.ts";
import { protectionOf } from "./protection.ts";

const HTTPS_PORT = 8443;
const HTTP_PORT = 8080;
/** Longer than a listener's name may be, so that their Certificates cannot have the same name. */
const CONSOLE_ENDPOINT = "console-server";

/** A console that can run. */
export interface DesiredConsole {
  /** With `security` written out, and with the listeners that its brokers serve. */
  readonly cluster: ClusterResource;
  readonly spec: ConsoleSpec;
  readonly listener: Listener;
  readonly settings: ConsoleSettings;
}

/** Why a Cluster gets no console. */
export interface ConsoleBlocker {
  readonly reason:
    | "ListenerNotFound"
    | "AuthenticationRequired"
    | "AnonymousNotAccepted"
    | "AuthorizationRequired"
    | "OidcUnusable";
  readonly message: string;
}

function oidcListenerAmong(candidates: readonly Listener[], oidc: OidcSpec): Listener | ConsoleBlocker {
  const best = bestListener(candidates.filter((one) => oidcListenerProblem(one, oidc) === null));
  if (best !== undefined) return best;
  const problems = candidates.map((one) => `listener ${one.name} ${oidcListenerProblem(one, oidc)}`).join("; ");
  return { reason: "OidcUnusable", message: `spec.console.oidc needs a listener for its tokens: ${problems}.` };
}

function oidcBlocker(cluster: ClusterResource, { oidc, basePath = "/" }: ConsoleSpec): ConsoleBlocker | null {
  if (oidc === undefined) return null;
  if (protectionOf(cluster).authorization !== "Enforce") {
    const risk = "With spec.console.oidc, everyone whom the issuer knows can log in.";
    return { reason: "AuthorizationRequired", message: `${risk} Set spec.authorization.mode to Enforce.` };
  }
  const message = oidcUrlProblem(oidc, withFinalSlash(basePath));
  return message === null ? null : { reason: "OidcUnusable", message };
}

function listenerFor(cluster: ClusterResource, spec: ConsoleSpec): Listener | ConsoleBlocker {
  const { listener: name, anonymous, oidc } = spec;
  const all = listenersOf(cluster);
  const candidates = all.filter((one) => name === undefined || one.name === name);
  if (candidates.length === 0) {
    const names = all.map((one) => one.name).join(", ");
    return { reason: "ListenerNotFound", message: `The Cluster has no listener ${name}. Its listeners are: ${names}.` };
  }
  if (oidc !== undefined) return oidcBlocker(cluster, spec) ?? oidcListenerAmong(candidates, oidc);
  const suitable = candidates.filter(anonymous === undefined ? acceptsLogin : acceptsAnonymous);
  const best = bestListener(suitable);
  if (best !== undefined) return best;
  const subject = name === undefined ? "No listener accepts" : `Listener ${name} does not accept`;
  if (anonymous !== undefined) {
    const next = "Remove spec.console.anonymous, so that people log in.";
    return { reason: "AnonymousNotAccepted", message: `${subject} clients without authentication. ${next}` };
  }
  const next = candidates.some(acceptsAnonymous)
    ? "Secure the Cluster, or admit every visitor with spec.console.anonymous: ReadOnly or ReadWrite."
    : "Add a listener with authentication: {}.";
  const says = `${subject} a password or token${candidates.some(requiresCertificate) ? " alone" : ""}`;
  return { reason: "AuthenticationRequired", message: `${says}, so no user could log in to the console. ${next}` };
}

/** Without enforced ACLs, the sampler's password would allow every operation. */
const canLimitSampler = (cluster: ClusterResource): boolean =>
  protectionOf(cluster).authorization === "Enforce" &&
  cluster.spec.authorization?.superUsers?.includes(principalOf(SAMPLER_USER)) !== true;

/** Name of the listener that the console connects to; null if no console runs. */
export function consoleListenerOf(cluster: ClusterResource): string | null {
  const listener = cluster.spec.console && listenerFor(cluster, cluster.spec.console);
  return listener === undefined || "reason" in listener ? null : listener.name;
}

function loginOf(cluster: ClusterResource, listener: Listener, { oidc }: ConsoleSpec): ConsoleSettings["login"] {
  const { prefix: usernamePrefix, groupsClaim } = listener.authentication?.oauth ?? {};
  const passwordMechanism = passwordMechanismOf(listener);
  return {
    passwordMechanism,
    acceptsToken: saslOf(listener).includes("OAUTHBEARER"),
    usernameClaim: listener.authentication?.oauth?.usernameClaim ?? "sub",
    ...(usernamePrefix === undefined ? {} : { usernamePrefix }),
    ...(groupsClaim && { groupsClaim }),
    ...(oidc && { oidc: oidcSettingsOf(oidc, listener) }),
    hasSampler: passwordMechanism !== null && canLimitSampler(cluster),
  };
}

/** @param domain  DNS domain of the Kubernetes cluster. */
export function desiredConsoleOf(
  cluster: ClusterResource,
  spec: ConsoleSpec,
  domain: string,
): DesiredConsole | ConsoleBlocker {
  const listener = listenerFor(cluster, spec);
  if ("reason" in listener) return listener;
  const [namespace, { name }] = [namespaceOf(cluster), cluster.metadata];
  const names = namesOf(name);
  const { anonymous, readOnly = false, plaintext = false, hosts = [], basePath = "/" } = spec;
  const oidcHosts = spec.oidc === undefined ? [] : [new URL(spec.oidc.url).hostname];
  const settings: ConsoleSettings = {
    cluster: { namespace, name },
    bootstrap: serviceAddressOf(cluster, listener),
    hasBrokerTls: listener.tls !== undefined,
    login: anonymous === undefined ? loginOf(cluster, listener, spec) : null,
    isReadOnly: readOnly || anonymous === "ReadOnly",
    port: plaintext ? HTTP_PORT : HTTPS_PORT,
    hasTls: !plaintext,
    hosts: [...new Set([...serviceHostsOf(names.console, { namespace, domain }), ...hosts, ...oidcHosts])],
    basePath: withFinalSlash(basePath),
    idleTimeoutMs: (spec.idleTimeoutSeconds ?? IDLE_TIMEOUT_SECONDS) * 1000,
    registryUrl: spec.schemaRegistry?.url.replace(/\/+$/, "") ?? null,
  };
  return { cluster, spec, listener, settings };
}

/** The console's address inside Kubernetes. */
export const consoleUrlOf = ({ cluster, hasTls, port, basePath }: ConsoleSettings): string =>
  `${hasTls ? "https" : "http"}://${namesOf(cluster.name).console}.${cluster.namespace}.svc:${port}${basePath}`;

/** Null if there is no console, or if it needs no certificate. */
export const consoleEndpointOf = ({ spec: { console: spec } }: ClusterResource): Endpoint | null =>
  spec === undefined || spec.plaintext === true
    ? null
    : { name: CONSOLE_ENDPOINT, tls: spec.tls ?? {}, listener: null };
