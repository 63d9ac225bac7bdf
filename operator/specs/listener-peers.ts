import { admitsEverySource } from "../resources/network-peers.ts";
import { type Listener, listenersOf } from "./broker-json.ts";
import { passwordMechanismOf } from "./component-listener.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { canonical } from "./hash.ts";
import { commonSources, distinctPeers, type Sources } from "./policy-sources.ts";
import { protectionOf } from "./protection.ts";

/*
 * The HTTP API and the console accept the listeners' credentials. Without `networkPolicyPeers` of their own, they admit
 * only the sources that may use all those credentials on a listener, so that neither bypasses a listener's peers.
 * Every function takes a Cluster with `security` written out, and returns undefined if all sources are admitted.
 */

/** What a client presents. Both are null for an anonymous client. */
interface Credentials {
  /** Names a password, or the issuer of a token. */
  readonly login: string | null;
  /** Names the CAs and the mapping rules of a client certificate. */
  readonly certificate: string | null;
}

const isAnonymous = ({ login, certificate }: Credentials): boolean => login === null && certificate === null;

function credentialsOf(listener: Listener): Credentials[] {
  const { oauth, serviceAccounts, certificates } = listener.authentication ?? {};
  const logins = [
    ...(passwordMechanismOf(listener) === null ? [] : ["password"]),
    ...(oauth === undefined ? [] : [canonical(oauth)]),
    ...(serviceAccounts === undefined ? [] : ["serviceAccounts"]),
  ];
  const presented = [
    ...(certificates === undefined || certificates.mode === "Requested" ? [null] : []),
    ...(certificates === undefined ? [] : [canonical([certificates.authorities, certificates.mappingRules ?? []])]),
  ];
  return (logins.length === 0 ? [null] : logins).flatMap((login) =>
    presented.map((certificate) => ({ login, certificate })),
  );
}

/** The sources that get the same access with these credentials on some listener. */
function peersWith(cluster: ClusterResource, { login, certificate }: Credentials): Sources {
  const { authorization, isAnonymousSuperUser } = protectionOf(cluster);
  const hasAnonymousFullAccess = authorization !== "Enforce" || isAnonymousSuperUser;
  const suffices = (own: Credentials): boolean => {
    if (isAnonymous(own) && hasAnonymousFullAccess) return true;
    // The login names the user, so a certificate beside it adds no access.
    return own.login === login && (own.certificate === certificate || (own.certificate === null && login !== null));
  };
  const lists = listenersOf(cluster)
    .filter((listener) => credentialsOf(listener).some(suffices))
    .map(({ networkPolicyPeers }) => networkPolicyPeers);
  if (lists.some((peers) => peers === undefined || admitsEverySource(peers))) return undefined;
  return distinctPeers(lists.flatMap((peers = []) => peers));
}

const peersWithAll = (cluster: ClusterResource, all: readonly Credentials[]): Sources =>
  all.map((credentials) => peersWith(cluster, credentials)).reduce(commonSources, undefined);

/** The sources of the HTTP API while `http.networkPolicyPeers` is omitted. */
export function defaultApiPeersOf(cluster: ClusterResource): Sources {
  const { http } = cluster.spec;
  if (http === undefined || http.records === false) return undefined;
  const isAccepted = (credentials: Credentials): boolean =>
    isAnonymous(credentials) ? http.security !== "Secure" : credentials.certificate === null || http.tls !== undefined;
  return peersWithAll(cluster, listenersOf(cluster).flatMap(credentialsOf).filter(isAccepted));
}

/** The sources of the console that connects to `listener`, while `console.networkPolicyPeers` is omitted. */
export function defaultConsolePeersOf(cluster: ClusterResource, listener: Listener): Sources {
  const accepted = credentialsOf(listener).filter(({ certificate }) => certificate === null);
  return peersWithAll(cluster, accepted);
}
