import { type CreateCase, cluster, type Value } from "../../harness/kubernetes/case.ts";

const create = (says: string, spec: Value, refused?: string): CreateCase => ({
  says: `broker pods with ${says}`,
  kind: "Cluster",
  spec: cluster(spec),
  ...(refused === undefined ? {} : { refused }),
});

const sidecar = (fields: Value): Value => ({ sidecars: [{ name: "agent", image: "agent:1", ...fields }] });
const variable = (name: string): Value => ({ env: [{ name, value: "a" }] });
const mount = (mountPath: string): Value => ({ volumeMounts: [{ name: "data", mountPath }] });
const volumes = [{ name: "data", emptyDir: {} }];
const ONE = "must have exactly one of";

export const podAdditionCases: readonly CreateCase[] = [
  ...["HTTPS_PROXY", "NODE_EXTRA_CA_CERTS", "PATHS"].map((name) => create(name, variable(name))),
  ...["NODE_OPTIONS", "POD_IP", "TIDEMARK_DATA", "LD_PRELOAD", "PATH"].map((name) =>
    create(name, variable(name), "reserved for the operator"),
  ),
  create("KAFKA_NUM_PARTITIONS", variable("KAFKA_NUM_PARTITIONS"), "use spec.config"),
  create("NODE_OPTIONS in a sidecar", sidecar(variable("NODE_OPTIONS"))),
  ...[{ name: "A" }, { name: "A", valueFrom: {} }].flatMap((one) => [
    create(`the variable ${JSON.stringify(one)}`, { env: [one] }, ONE),
    create(`the sidecar variable ${JSON.stringify(one)}`, sidecar({ env: [one] }), ONE),
  ]),
  create(
    "the CA's Secret",
    { volumes: [{ name: "a", secret: { secretName: "a-internal-authority" } }] },
    "-broker-pods",
  ),
  create(
    "the admin's password in a sidecar",
    sidecar({ env: [{ name: "A", valueFrom: { secretKeyRef: { name: "a-admin", key: "password" } } }] }),
    "-broker-pods",
  ),
  create("a hostPath", { volumes: [{ name: "a", emptyDir: {}, hostPath: { path: "/a" } }] }, "hostPath"),
  create("a volume with two sources", { volumes: [{ name: "a", emptyDir: {}, configMap: { name: "a" } }] }, ONE),
  create("a mount below /mnt", { volumes, ...mount("/mnt/a/.b") }),
  ...["/app", "/var/lib/tidemark", "/mnt/../app", "/mnt"].map((path) =>
    create(`a mount at ${path}`, { volumes, ...mount(path) }, "must be a path below /mnt/"),
  ),
  create("a second mount of the data volume", mount("/mnt/a"), "volumes cannot be mounted"),
  create("a sidecar that mounts the data volume", sidecar(mount("/a")), "volumes cannot be mounted"),
  create("a sidecar named broker", sidecar({ name: "broker" }), "must not be broker"),
  create("a privileged sidecar", sidecar({ securityContext: { privileged: true } }), "securityContext"),
  create("a host port", sidecar({ ports: [{ containerPort: 2020, hostPort: 2020 }] }), "hostPort"),
  ...[8081, 8082, 9092].map((containerPort) =>
    create(`a sidecar on ${containerPort}`, { http: {}, ...sidecar({ ports: [{ containerPort }] }) }, "a sidecar port"),
  ),
  create(
    "a sidecar port that is named like a listener",
    { listeners: [{ name: "apps", port: 9092 }], ...sidecar({ ports: [{ name: "apps", containerPort: 2020 }] }) },
    "must not name a sidecar's port",
  ),
];
