import type { RegistryAddress } from "#contract/client-access.ts";
import { isPasswordMechanism, type PasswordMechanism } from "#contract/users.ts";
import { dataOf, type KubernetesObject } from "../ports/kubernetes.ts";
import { mechanismsOf } from "../resources/security.ts";
import { accountAudienceOf, type Listener, listenersOf } from "./broker-json.ts";
import { namespaceOf } from "./context.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { namesOf } from "./naming.ts";
import { securedCluster } from "./secured-cluster.ts";
import { httpApiUrlOf, isExternal } from "./services.ts";

/** What a client needs to connect to one listener of a Cluster, in the words of Kafka's settings. */
export interface ListenerAccess {
  readonly listener: string;
  /** `bootstrap.servers`. */
  readonly bootstrap: string;
  /** `security.protocol`. */
  readonly securityProtocol: "PLAINTEXT" | "SSL" | "SASL_PLAINTEXT" | "SASL_SSL";
  /** How users log in with a password, the preferred mechanism first; none where they need not. */
  readonly mechanisms: readonly PasswordMechanism[];
  /** Pods log in with the tokens of their service accounts, which are made for this audience; null: they do not. */
  readonly accountAudience: string | null;
  /** Clients are known by certificates that the Cluster itself signs, and by their common names. */
  readonly signsCertificates: boolean;
  /** Certificates as PEM that the client must trust; null without TLS, or where public authorities are enough. */
  readonly authorities: string | null;
  /** The address inside Kubernetes, whatever the listener's type. Absent if the registry is off. */
  readonly schemaRegistry?: RegistryAddress;
}

export interface ListenerAccessOptions {
  /** Name of the listener. Left out: one where clients log in, if there is one, and rather one inside Kubernetes. */
  readonly listener?: string;
  /** Left out: with a password. */
  readonly login?: "password" | "serviceAccount" | "certificate";
  /** The ConfigMap `namesOf(cluster).trust`; null if there is none. */
  readonly trust: KubernetesObject | null;
}

const hasTls = ({ tls }: Listener): boolean => tls !== undefined;

const passwordMechanismsOf = ({ authentication }: Listener): readonly PasswordMechanism[] =>
  authentication === undefined ? [] : mechanismsOf(authentication).filter(isPasswordMechanism);

/** Where clients log in as well the login names them, and mapping rules may give them any name. */
function signsFor({ authentication = {} }: Listener): boolean {
  const { certificates } = authentication;
  if (certificates === undefined || certificates.authorities !== undefined) return false;
  return (certificates.mappingRules ?? []).length === 0 && mechanismsOf(authentication).length === 0;
}

function preferred(listeners: readonly Listener[], login: ListenerAccessOptions["login"]): Listener | undefined {
  const inside = listeners.filter((one) => !isExternal(one));
  const hasLogin = (listener: Listener): boolean => {
    if (login === "serviceAccount") return listener.authentication?.serviceAccounts !== undefined;
    return login === "certificate" ? signsFor(listener) : passwordMechanismsOf(listener).length > 0;
  };
  return inside.find(hasLogin) ?? listeners.find(hasLogin) ?? inside[0] ?? listeners[0];
}

/** An address inside Kubernetes is known beforehand; the others stand in the status once there are any. */
function bootstrapOf(cluster: ClusterResource, listener: Listener): string | null {
  const known = (cluster.status?.["listeners"] ?? []) as readonly { name: string; bootstrap: string }[];
  const { name } = cluster.metadata;
  const inside = `${namesOf(name).bootstrap}.${namespaceOf(cluster)}.svc:${listener.port}`;
  return isExternal(listener) ? (known.find((one) => one.name === listener.name)?.bootstrap ?? null) : inside;
}

/** Null when the Cluster has no such listener, or its address is not known yet. */
export function listenerAccessOf(
  cluster: ClusterResource,
  { listener: name, login, trust }: ListenerAccessOptions,
): ListenerAccess | null {
  const secured = securedCluster(cluster);
  const listeners = listenersOf(secured);
  const listener = name === undefined ? preferred(listeners, login) : listeners.find((one) => one.name === name);
  const bootstrap = listener === undefined ? null : bootstrapOf(cluster, listener);
  if (listener === undefined || bootstrap === null) return null;
  const { authentication } = listener;
  const hasSasl = authentication !== undefined && mechanismsOf(authentication).length > 0;
  const transport = hasTls(listener) ? "SSL" : "PLAINTEXT";
  const bundle = dataOf(trust)["ca.crt"] || null;
  const { http } = secured.spec;
  return {
    listener: listener.name,
    bootstrap,
    securityProtocol: hasSasl ? `SASL_${transport}` : transport,
    mechanisms: passwordMechanismsOf(listener),
    accountAudience: authentication?.serviceAccounts === undefined ? null : accountAudienceOf(cluster),
    signsCertificates: signsFor(listener),
    authorities: hasTls(listener) ? bundle : null,
    ...(http?.schemaRegistry !== undefined && {
      schemaRegistry: { url: httpApiUrlOf(secured), authorities: http.tls === undefined ? null : bundle },
    }),
  };
}
