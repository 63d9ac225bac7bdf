import type { ConnectionOptions } from "node:tls";
import { TidemarkError } from "#base/errors.ts";
import { isPasswordMechanism, type SaslMechanism } from "#contract/users.ts";
import { mechanismsOf } from "../../../operator/resources/security.ts";
import { type Listener, listenersOf } from "../../../operator/specs/broker-json.ts";
import { namesOf } from "../../../operator/specs/naming.ts";
import { isExternal } from "../../../operator/specs/services.ts";
import type { FoundCluster } from "./kubernetes-access.ts";
import { forwarded, trustAt } from "./listener-trust.ts";
import { PodTunnel } from "./pod-tunnel.ts";

/** A listener of a Cluster, for clients that bring their own credentials. */
export interface TunnelledListener {
  /** Names the listener, the Cluster and the context. */
  readonly description: string;
  /** The ids of the brokers when the Cluster was read. */
  readonly brokers: readonly number[];
  readonly tls: ConnectionOptions | undefined;
  /** Empty if the listener does not use SASL. */
  readonly mechanisms: readonly SaslMechanism[];
  /** @throws TidemarkError REFUSED, PEER_UNREACHABLE */
  openTunnel(broker: number): Promise<PodTunnel>;
}

interface ListenerOptions {
  /** Null selects the first usable listener, and prefers internal ones. */
  readonly listener: string | null;
  /** Replaces the CA certificates that the operator publishes. */
  readonly ca: ConnectionOptions["ca"];
  /** The default listener must accept passwords, if any does. */
  readonly prefersPasswords: boolean;
}

/**
 * Reads the Cluster's CA certificates, and no Secret.
 * @throws TidemarkError BAD_INPUT, REFUSED, PEER_UNREACHABLE
 */
export async function tunnelledListener(
  { kubeconfig: { config, context }, place, resource, ask }: FoundCluster,
  options: ListenerOptions,
): Promise<TunnelledListener> {
  const { namespace, name } = place;
  const clusterName = `Cluster ${namespace}/${name}`;
  const listener = selectListener(listenersOf(resource), { ...options, clusterName });
  const { ca } = options;
  const trust = listener.tls === undefined || ca === undefined ? await trustAt(listener, place, ask) : { tls: { ca } };
  const podOf = namesOf(name).pod;
  return {
    description: `listener ${listener.name} of ${clusterName} in context ${context}`,
    brokers: Array.from({ length: resource.spec.replicas }, (_, ordinal) => ordinal),
    tls: forwarded(trust).tls,
    mechanisms: saslMechanismsOf(listener),
    openTunnel: (broker) => PodTunnel.open(config, { namespace, pod: podOf(broker), port: listener.port }),
  };
}

const saslMechanismsOf = ({ authentication }: Listener): readonly SaslMechanism[] =>
  authentication === undefined ? [] : mechanismsOf(authentication);

const requiresCertificates = ({ authentication }: Listener): boolean =>
  authentication?.certificates !== undefined && authentication.certificates.mode !== "Requested";

function selectListener(
  listeners: readonly Listener[],
  { listener: requested, prefersPasswords, clusterName }: ListenerOptions & { clusterName: string },
): Listener {
  const usable = listeners.filter((one) => !requiresCertificates(one));
  const withPasswords = usable.filter((one) => saslMechanismsOf(one).some(isPasswordMechanism));
  const preferred = prefersPasswords && withPasswords.length > 0 ? withPasswords : usable;
  const byDefault = preferred.find((one) => !isExternal(one)) ?? preferred[0] ?? listeners[0];
  const listener = requested === null ? byDefault : listeners.find(({ name }) => name === requested);
  const names = usable.map(({ name }) => name).join(", ");
  const remedy = usable.length === 0 ? "add a listener with SASL authentication" : `set --listener to one of: ${names}`;
  if (listener === undefined) {
    throw new TidemarkError("BAD_INPUT", `${clusterName} has no listener ${requested}; ${remedy}`);
  }
  if (usable.includes(listener)) return listener;
  const problem = `listener ${listener.name} of ${clusterName} requires client certificates`;
  throw new TidemarkError("REFUSED", `${problem}, which a proxy cannot pass through; ${remedy}`);
}
