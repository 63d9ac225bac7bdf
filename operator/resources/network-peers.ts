import Type, { type Static } from "typebox";
import { hostRange } from "#contract/host-range.ts";
import { type Rule, rules } from "./cel.ts";
import { closed, onKubernetes } from "./fields.ts";
import { labelSelector } from "./label-fields.ts";

export const cidrSchema = Type.String({
  minLength: 1,
  maxLength: 49,
  description: "An IP address range, such as 10.0.0.0/8.",
  ...rules({
    rule: "isCIDR(self)",
    message: "must be a CIDR range, such as 10.0.0.0/8 or 192.0.2.7/32",
    holds: (range: string) => range.includes("/") && hostRange(range) !== null,
  }),
});

const peerSelectors = {
  namespaceSelector: Type.Optional(
    labelSelector("Namespaces of the pods; {} selects all. If omitted, the Cluster's namespace."),
  ),
  podSelector: Type.Optional(labelSelector("Pods in those namespaces. If omitted, all.")),
};

const peerSchema = closed(
  {
    ...peerSelectors,
    ipBlock: Type.Optional(
      closed(
        {
          cidr: cidrSchema,
          except: Type.Optional(Type.Array(cidrSchema, { maxItems: 16, description: "Excluded parts of the range." })),
        },
        { description: "Source addresses, as the broker's node sees them." },
      ),
    ),
  },
  {
    description: "A source that may connect, as in a NetworkPolicy.",
    ...rules({
      rule: "has(self.ipBlock) != (has(self.namespaceSelector) || has(self.podSelector))",
      message: "must have either an ipBlock or selectors (namespaceSelector, podSelector)",
      holds: (peer: { ipBlock?: object; namespaceSelector?: object; podSelector?: object }) =>
        (peer.ipBlock === undefined) !== ((peer.namespaceSelector ?? peer.podSelector) === undefined),
    }),
  },
);
export type NetworkPeer = Static<typeof peerSchema>;

export const peersSchema = (description: string) =>
  Type.Optional(Type.Array(peerSchema, { maxItems: 16, description, ...onKubernetes }));

export const ANY_ADDRESS = "0.0.0.0/0";

/** The explicit form of "all sources". */
export const admitsEverySource = (peers: readonly NetworkPeer[]): boolean =>
  peers.some(({ ipBlock }) => ipBlock?.cidr === ANY_ADDRESS && ipBlock.except === undefined);

interface WithPeers {
  readonly networkPolicyPeers?: readonly NetworkPeer[];
}

interface PolicySpec {
  readonly networkPolicy?: { readonly enabled?: boolean };
  readonly listeners?: readonly WithPeers[];
  readonly http?: WithPeers;
  readonly monitoring?: WithPeers;
}

export const hasPeers = ({ listeners = [], http, monitoring }: PolicySpec): boolean =>
  [...listeners, http, monitoring].some((one) => one?.networkPolicyPeers !== undefined);

/** A rule of spec: without the NetworkPolicy, peers would restrict nothing. */
export const peersNeedPolicy: Rule = {
  rule:
    "!has(self.networkPolicy) || !has(self.networkPolicy.enabled) || self.networkPolicy.enabled || !(" +
    "(has(self.listeners) && self.listeners.exists(one, has(one.networkPolicyPeers))) || " +
    "(has(self.http) && has(self.http.networkPolicyPeers)) || " +
    "(has(self.monitoring) && has(self.monitoring.networkPolicyPeers)))",
  message:
    "must not have networkPolicyPeers in listeners, http or monitoring with networkPolicy.enabled: false; " +
    "enable the NetworkPolicy, or remove the peers",
  holds: (spec: PolicySpec) => spec.networkPolicy?.enabled !== false || !hasPeers(spec),
};
