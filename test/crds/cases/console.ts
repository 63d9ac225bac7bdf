import { type CreateCase, cluster, type Value } from "../../harness/kubernetes/case.ts";

const create = (says: string, spec: Value, refused?: string): CreateCase => ({
  says: `a console with ${says}`,
  kind: "Cluster",
  spec: cluster({ console: spec }),
  ...(refused === undefined ? {} : { refused }),
});

const oidc = { url: "https://kafka.example.org", clientId: "console" };

export const consoleCases: readonly CreateCase[] = [
  create("no settings", {}),
  create("anonymous changes over HTTP", { anonymous: "ReadWrite", readOnly: false, plaintext: true }),
  create("anonymous changes, and read-only", { anonymous: "ReadWrite", readOnly: true }, "use anonymous: ReadOnly"),
  create("anonymous: true", { anonymous: true }, "spec.console.anonymous"),
  create("a certificate, and plaintext", { tls: {}, plaintext: true }, "must not have both tls and plaintext"),
  create("a misspelled restriction", { readonly: true }, 'unknown field "spec.console.readonly"'),
  ...["/", "/kafka", "/tools/kafka.eu/"].map((basePath) => create(`the base path ${basePath}`, { basePath })),
  ...["kafka", "//", "/a/../b", '/"'].map((basePath) =>
    create(`the base path ${basePath}`, { basePath }, "must be a path that starts with '/'"),
  ),
  create("a name and an address as hosts", { hosts: ["kafka.example.org", "192.0.2.1"] }),
  ...["*.example.org", "example.org:443", "https://example.org"].map((host) =>
    create(`the host ${host}`, { hosts: [host] }, "without a port or a wildcard"),
  ),
  create("single sign-on", { oidc: { ...oidc, parameters: { audience: "kafka" } } }),
  create("single sign-on through a forwarded port", { oidc: { ...oidc, url: "http://localhost:8080/" } }),
  create("single sign-on, and anonymous", { oidc, anonymous: "ReadOnly" }, "must not have both anonymous and oidc"),
  create("a nameless OIDC parameter", { oidc: { ...oidc, parameters: { "": "a" } } }, "must have names of 1 to"),
  create("a fixed OIDC state", { oidc: { ...oidc, parameters: { state: "a" } } }, "that the console controls"),
  ...["kafka.example.org", "http://kafka.example.org", "https://kafka.example.org?a"].map((url) =>
    create(`the address ${url}`, { oidc: { ...oidc, url } }, "must be a URL such as https://"),
  ),
  create("a registry", { schemaRegistry: { url: "http://schemas.apps.svc:8080/apis/ccompat/v7" } }),
  ...["registry:8080", "https://alice:secret@schemas", "https://schemas?a=b"].map((url) =>
    create(`the registry ${url}`, { schemaRegistry: { url } }, "must be an http:// or https:// URL"),
  ),
  create("peers in all namespaces", { networkPolicyPeers: [{ namespaceSelector: {} }] }),
  create("an empty peer", { networkPolicyPeers: [{}] }, "must have either an ipBlock or selectors"),
  ...["cpu", "memory", "ephemeral-storage"].flatMap((name) => [
    create(
      `a request of ${name} above its limit`,
      { resources: { requests: { [name]: "2Gi" }, limits: { [name]: "1Gi" } } },
      `must not request more ${name} than the limit`,
    ),
    create(`a limit of no ${name}`, { resources: { limits: { [name]: 0 } } }, "must be greater than 0"),
  ]),
  create("a memory limit without its unit", { resources: { limits: { memory: 512 } } }, "is the unit missing?"),
];
