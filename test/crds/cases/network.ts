import { type CreateCase, cluster, type Value } from "../../harness/kubernetes/case.ts";

const create = (says: string, spec: Value, refused?: string): CreateCase => ({
  says,
  kind: "Cluster",
  spec: cluster(spec),
  ...(refused === undefined ? {} : { refused }),
});
const listener = (says: string, fields: Value, refused?: string): CreateCase =>
  create(`a listener with ${says}`, { listeners: [{ port: 9094, ...fields }] }, refused);

const PROXIED = { type: "cluster-ip" };
const ROUTED = {
  type: "tlsroute",
  parentRefs: [{ name: "edge" }],
  bootstrap: { host: "kafka.example.org" },
  hostTemplate: "kafka-{nodeId}.example.org",
};
const routed = (fields: Value): Value => ({ tls: {}, expose: { ...ROUTED, ...fields } });

/** The three places that accept peers. */
const withPeers = (networkPolicyPeers: readonly Value[]): Value[] => [
  { listeners: [{ port: 9092, networkPolicyPeers }] },
  { http: { networkPolicyPeers } },
  { monitoring: { networkPolicyPeers } },
];
const peers = (says: string, peer: Value, refused?: string): CreateCase[] =>
  withPeers([peer]).map((spec) => create(`${says} in ${Object.keys(spec).join()}`, spec, refused));

export const networkCases: readonly CreateCase[] = [
  // Released operators would create load balancers for these.
  ...["cluster-ip", "tlsroute"].map((type) => listener(`type ${type}`, { type }, "type")),
  listener("expose and load balancers", { type: "loadbalancer", expose: PROXIED }, "must not have expose together"),
  listener("expose and advertisedHost", { advertisedHost: "a", expose: PROXIED }, "use expose.hostTemplate"),
  listener("cluster-ip and annotations", { expose: PROXIED, serviceAnnotations: { a: "b" } }),
  listener("cluster-ip and a node port", { expose: PROXIED, nodePort: 30_100 }, "only with type nodeport"),
  listener("one address for all brokers", { expose: { ...PROXIED, hostTemplate: "a" } }, "needs its own address"),
  listener("a port for each broker", { expose: { ...PROXIED, hostTemplate: "a" }, advertisedPort: "9100+{ordinal}" }),
  listener("cluster-ip and a Gateway", routed(PROXIED), "only with type tlsroute"),
  listener("TLSRoutes", routed({})),
  listener("TLSRoutes and security: Secure", { security: "Secure", expose: ROUTED }),
  listener("TLSRoutes and no TLS", { expose: ROUTED }, "the Gateway passes TLS through"),
  listener("TLSRoutes and no Gateway", { tls: {}, expose: { type: "tlsroute" } }, "must have parentRefs, bootstrap"),
  listener("TLSRoutes and one host", routed({ hostTemplate: "kafka.example.org" }), "contains {ordinal} or {pod}"),
  ...["{nodeIp}.{pod}", "Kafka-{pod}", "{pod}..org"].map((hostTemplate) =>
    listener(`the hostTemplate ${hostTemplate}`, routed({ hostTemplate }), "must be a lower-case host name"),
  ),
  listener("source ranges", { type: "loadbalancer", loadBalancerSourceRanges: ["10.0.0.0/8", "2001:db8::/32"] }),
  listener("a source address", { type: "loadbalancer", loadBalancerSourceRanges: ["10.0.0.1"] }, "must be a CIDR"),
  listener(
    "source ranges and node ports",
    { type: "nodeport", loadBalancerSourceRanges: [] },
    "use networkPolicyPeers",
  ),
  ...peers("an empty peer", {}, "must have either an ipBlock or selectors"),
  ...peers("a peer of both kinds", { podSelector: {}, ipBlock: { cidr: "::/0" } }, "either an ipBlock or selectors"),
  ...withPeers([]).map((spec) =>
    create(
      `peers in ${Object.keys(spec).join()} without a NetworkPolicy`,
      { ...spec, networkPolicy: { enabled: false } },
      "enable the NetworkPolicy",
    ),
  ),
];
