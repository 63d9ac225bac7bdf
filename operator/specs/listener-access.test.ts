import { expect, test } from "@jest/globals";
import { BINDING_FILES, bindingFiles } from "#contract/client-access.ts";
import type { ClusterSpec } from "../resources/cluster.ts";
import { signsClients, withClientCa } from "./client-ca.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { listenerAccessOf } from "./listener-access.ts";

const clusterWith = (listeners: ClusterSpec["listeners"], status = {}): ClusterResource => ({
  apiVersion: "tidemark.dev/v1alpha1",
  kind: "Cluster",
  metadata: { name: "shop", namespace: "apps" },
  spec: { replicas: 3, security: "Open", ...(listeners === undefined ? {} : { listeners }) },
  status,
});

test("clients of a Cluster without listeners of its own connect to the bootstrap Service in plaintext", () => {
  expect(listenerAccessOf(clusterWith(undefined), { trust: null })).toEqual({
    listener: "internal",
    bootstrap: "shop-bootstrap.apps.svc:9092",
    securityProtocol: "PLAINTEXT",
    mechanisms: [],
    accountAudience: null,
    signsCertificates: false,
    authorities: null,
  });
});

test("a listener where clients log in goes before an open one", () => {
  const cluster = clusterWith([
    { name: "open", port: 9092 },
    { name: "users", port: 9094, authentication: { mechanisms: ["SCRAM-SHA-512"] } },
  ]);
  expect(listenerAccessOf(cluster, { trust: null })).toMatchObject({
    listener: "users",
    securityProtocol: "SASL_PLAINTEXT",
    mechanisms: ["SCRAM-SHA-512"],
  });
  expect(listenerAccessOf(cluster, { listener: "open", trust: null })?.securityProtocol).toBe("PLAINTEXT");
});

test("the address of a load balancer is known once the status has it", () => {
  const listeners: ClusterSpec["listeners"] = [{ name: "out", port: 9094, type: "loadbalancer" }];
  expect(listenerAccessOf(clusterWith(listeners), { trust: null })).toBeNull();
  const status = { listeners: [{ name: "out", bootstrap: "192.0.2.1:9094" }] };
  expect(listenerAccessOf(clusterWith(listeners, status), { trust: null })?.bootstrap).toBe("192.0.2.1:9094");
  expect(listenerAccessOf(clusterWith(listeners, status), { listener: "other", trust: null })).toBeNull();
});

test("a Cluster's own authority for clients goes to its listeners without its private key", () => {
  const certificate = "-----BEGIN CERTIFICATE-----\na\n-----END CERTIFICATE-----\n";
  const key = "-----BEGIN PRIVATE KEY-----\nb\n-----END PRIVATE KEY-----\n";
  const cluster = clusterWith([{ port: 9093, tls: {}, authentication: { certificates: {} } }]);
  expect(listenerAccessOf(cluster, { trust: null })).toMatchObject({
    signsCertificates: true,
    securityProtocol: "SSL",
  });
  const filled = withClientCa(cluster, certificate + key);
  expect(filled.spec.listeners?.[0]?.authentication?.certificates).toEqual({ authorities: certificate });
  expect(signsClients(filled)).toBe(false);
});

function filesOf(spec: Partial<ClusterSpec>): Record<string, string> {
  const cluster = clusterWith(undefined);
  const trust = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "shop-ca" }, data: { "ca.crt": "CA" } };
  const access = listenerAccessOf({ ...cluster, spec: { ...cluster.spec, ...spec } }, { trust })!;
  return bindingFiles({ ...access, login: { mechanism: "SCRAM-SHA-512", username: "app", password: "secret" } });
}

test("the schema registry adds its URL and credentials to a client's files, and changes no other file", () => {
  const files = filesOf({ security: "Secure", http: { schemaRegistry: {} } });
  expect(files).toEqual({
    ...filesOf({ security: "Secure", http: {} }),
    "schema.registry.url": "https://shop-http.apps.svc:8082",
    "basic.auth.user.info": "app:secret",
  });
  expect(BINDING_FILES).toEqual(expect.arrayContaining(Object.keys(files)));
  expect(filesOf({ http: {} })).not.toHaveProperty(["schema.registry.url"]);
});

test("a client of a plaintext listener gets the CA certificate only if the registry has TLS", () => {
  const plain = filesOf({ http: { schemaRegistry: {}, port: 8081 } });
  expect([plain["schema.registry.url"], plain["ca.crt"]]).toEqual(["http://shop-http.apps.svc:8081", undefined]);
  expect(filesOf({ http: { schemaRegistry: {}, tls: {} } })).toMatchObject({
    "ca.crt": "CA",
    "client.properties": plain["client.properties"],
  });
});
