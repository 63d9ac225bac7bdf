import type { KubernetesObject } from "../ports/kubernetes.ts";
import { admitsEverySource, type NetworkPeer } from "../resources/network-peers.ts";
import { canonical } from "./hash.ts";

/** The `from` of a NetworkPolicy's rule; undefined admits all sources. */
export type Sources = readonly NetworkPeer[] | undefined;

/** The sources beyond which a port must admit none yet. */
export type KeptSources = (port: number) => Sources;

/** The API's own form: the client library renames `from`. */
interface PolicySpec {
  readonly ingress?: readonly { readonly from?: Sources; readonly ports?: readonly { readonly port?: unknown }[] }[];
}

/** The sources that one of the operator's policies admits to a port. Undefined also if it has no rule for the port. */
export function sourcesIn(policy: KubernetesObject, port: number): Sources {
  const { ingress } = (policy["spec"] ?? {}) as PolicySpec;
  return ingress === undefined ? [] : ingress.find(({ ports }) => ports?.some((one) => one.port === port))?.from;
}

export const distinctPeers = (peers: readonly NetworkPeer[]): NetworkPeer[] => [
  ...new Map(peers.map((peer) => [canonical(peer), peer])).values(),
];

const EVERY_POD = canonical({ namespaceSelector: {} });

function includes(peers: readonly NetworkPeer[], peer: NetworkPeer): boolean {
  const keys = peers.map((one) => canonical(one));
  const isPod = peer.ipBlock === undefined;
  return admitsEverySource(peers) || keys.includes(canonical(peer)) || (isPod && keys.includes(EVERY_POD));
}

/** Whether `outer` admits every source of `inner`, as far as a literal comparison shows. */
export function admitsAllOf(outer: Sources, inner: Sources): boolean {
  if (outer === undefined || admitsEverySource(outer)) return true;
  return inner?.every((peer) => includes(outer, peer)) === true;
}

/** The sources that both admit. Selectors are compared literally, so the result may be too narrow, never too wide. */
export function commonSources(a: Sources, b: Sources): Sources {
  if (admitsAllOf(b, a)) return a;
  if (admitsAllOf(a, b) || a === undefined || b === undefined) return b;
  return distinctPeers([...a.filter((peer) => includes(b, peer)), ...b.filter((peer) => includes(a, peer))]);
}
