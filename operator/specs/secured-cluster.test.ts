import { expect, test } from "@jest/globals";
import type { ClusterSpec } from "../resources/cluster.ts";
import { brokerJson, configHash } from "./broker-json.ts";
import type { SpecContext } from "./context.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { networkPolicyOf } from "./policies.ts";
import { securedCluster } from "./secured-cluster.ts";

const clusterWith = (spec: Partial<ClusterSpec>): ClusterResource => ({
  apiVersion: "tidemark.dev/v1alpha1",
  kind: "Cluster",
  metadata: { name: "shop", namespace: "apps" },
  spec: { replicas: 3, ...spec },
});

const contextOf = (cluster: ClusterResource): SpecContext => ({
  cluster: securedCluster(cluster, "Open"),
  brokerImage: "tidemark:1",
  operatorNamespace: "system",
  clusterId: "",
  config: {},
  replicas: 3,
  volumeSize: "10Gi",
  hasPlatformUser: false,
  kubectlRestart: null,
  hasCertificate: false,
  advertised: new Map(),
});

test("whatever the NetworkPolicy of a secure Cluster opens to everybody demands TLS and a login", () => {
  const outside = { name: "outside", port: 9094, type: "loadbalancer" as const };
  const context = contextOf(clusterWith({ security: "Secure", listeners: [{ port: 9092 }, outside], http: {} }));
  const { spec } = networkPolicyOf(context.cluster, "system") as unknown as {
    spec: { ingress: { from?: object; ports: { port: number }[] }[] };
  };
  const open = spec.ingress
    .filter(({ from }) => from === undefined)
    .flatMap(({ ports }) => ports.map(({ port }) => port));
  const { listeners, api } = brokerJson(context) as {
    listeners: { port: number; tls?: object; authentication?: object }[];
    api: { port: number; tls?: object; mustLogIn?: boolean };
  };
  const closed = listeners.filter(({ tls, authentication }) => tls !== undefined && authentication !== undefined);
  expect(api).toEqual({ port: 8082, tls: {}, mustLogIn: true });
  expect(open).toEqual([...closed.map(({ port }) => port), api.port]);
});

test("brokers restart when a listener gets TLS, and not when its certificate comes from elsewhere", () => {
  const hashOf = (tls?: NonNullable<ClusterSpec["listeners"]>[number]["tls"]): string =>
    configHash(contextOf(clusterWith({ listeners: [{ port: 9092, ...(tls === undefined ? {} : { tls }) }] })));
  expect(hashOf({})).not.toBe(hashOf());
  expect(hashOf({ secretName: "corp" })).toBe(hashOf({}));
  expect(hashOf({ hosts: ["kafka.example.org"] })).toBe(hashOf({}));
});
