import { isPasswordMechanism, type PasswordMechanism, type SaslMechanism } from "#contract/users.ts";
import { mechanismsOf } from "../resources/security.ts";
import type { Listener } from "./broker-json.ts";
import { namespaceOf } from "./context.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { namesOf } from "./naming.ts";
import { isExternal } from "./services.ts";

/* How a console or a mirror chooses the listener that it connects to. */

export const saslOf = ({ authentication }: Listener): readonly SaslMechanism[] =>
  authentication === undefined ? [] : mechanismsOf(authentication);

export function passwordMechanismOf(listener: Listener): PasswordMechanism | null {
  const mechanisms = saslOf(listener).filter(isPasswordMechanism);
  return mechanisms.find((one) => one !== "PLAIN") ?? mechanisms[0] ?? null;
}

/** Neither has a client certificate. The console's would give every visitor the same identity. */
export function requiresCertificate({ authentication }: Listener): boolean {
  const certificates = authentication?.certificates;
  return certificates !== undefined && certificates.mode !== "Requested";
}

export const acceptsLogin = (listener: Listener): boolean =>
  !requiresCertificate(listener) && saslOf(listener).length > 0;
export const acceptsAnonymous = (listener: Listener): boolean =>
  !requiresCertificate(listener) && saslOf(listener).length === 0;

/** Lower is better: internal, then encrypted, then with passwords. */
const rankOf = (listener: Listener): number =>
  4 * Number(isExternal(listener)) +
  2 * Number(listener.tls === undefined) +
  Number(passwordMechanismOf(listener) === null);

export const bestListener = (listeners: readonly Listener[]): Listener | undefined =>
  listeners.toSorted((a, b) => rankOf(a) - rankOf(b))[0];

/** host:port of the listener's Service. */
export function serviceAddressOf(cluster: ClusterResource, listener: Listener): string {
  const names = namesOf(cluster.metadata.name);
  const service = isExternal(listener) ? names.listener(listener.name) : names.bootstrap;
  return `${service}.${namespaceOf(cluster)}.svc:${listener.port}`;
}
