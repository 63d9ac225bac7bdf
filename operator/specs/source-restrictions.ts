import { ANY_ADDRESS, admitsEverySource, type NetworkPeer } from "../resources/network-peers.ts";
import { listenersOf } from "./broker-json.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { HTTP_ENDPOINT } from "./listener-endpoints.ts";
import { portText } from "./protection.ts";

/** A field that limits the sources of a port's clients. The security record stores it as JSON. */
export interface SourceRestriction {
  /** Name of the listener, or `HTTP_ENDPOINT`. */
  readonly port: string;
  readonly field: "loadBalancerSourceRanges" | "networkPolicyPeers";
}

type State = "restricted" | "open" | "omitted";

function stateOfRanges(ranges: readonly string[] | undefined): State {
  if (ranges === undefined) return "omitted";
  return ranges.length === 0 || ranges.includes(ANY_ADDRESS) ? "open" : "restricted";
}

function stateOfPeers(peers: readonly NetworkPeer[] | undefined): State {
  if (peers === undefined) return "omitted";
  return admitsEverySource(peers) ? "open" : "restricted";
}

/** The fields in this state, among those that could have an effect in the Cluster. */
function fieldsIn(cluster: ClusterResource, state: State): SourceRestriction[] {
  const { http, networkPolicy } = cluster.spec;
  const listeners = listenersOf(cluster);
  const ports = [...listeners, ...(http === undefined ? [] : [{ ...http, name: HTTP_ENDPOINT }])];
  return [
    ...listeners
      .filter((one) => one.type === "loadbalancer" && stateOfRanges(one.loadBalancerSourceRanges) === state)
      .map(({ name }) => ({ port: name, field: "loadBalancerSourceRanges" as const })),
    ...ports
      .filter((one) => networkPolicy?.enabled !== false && stateOfPeers(one.networkPolicyPeers) === state)
      .map(({ name }) => ({ port: name, field: "networkPolicyPeers" as const })),
  ];
}

export const sourceRestrictionsOf = (cluster: ClusterResource): SourceRestriction[] => fieldsIn(cluster, "restricted");

/** The recorded restrictions whose field the spec has lost. */
export function removedRestrictions(
  sources: readonly SourceRestriction[] | undefined,
  cluster: ClusterResource,
): SourceRestriction[] {
  // The record may have been edited by hand.
  const recorded: readonly (SourceRestriction | null)[] = Array.isArray(sources) ? sources : [];
  return fieldsIn(cluster, "omitted").filter(({ port, field }) =>
    recorded.some((one) => one?.port === port && one.field === field),
  );
}

export const restrictionText = ({ port, field }: SourceRestriction): string => `${field} on ${portText(port)}`;

/** The settings that remove a restriction explicitly. */
export const OPEN_SETTINGS: Readonly<Record<SourceRestriction["field"], string>> = {
  loadBalancerSourceRanges: "loadBalancerSourceRanges: []",
  networkPolicyPeers: `networkPolicyPeers: [{ipBlock: {cidr: ${ANY_ADDRESS}}}]`,
};
