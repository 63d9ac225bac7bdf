/*
 * The product code that each nightly part is meant to check. Imports cannot show this, because nearly every part starts
 * whole brokers. A path is a file, a directory (`a/`), or the files directly in a directory (`a/*`).
 */
import { PLANTS } from "../explorer/plants.ts";
import { injectedBugs } from "../simulation/plants/plants.ts";

/** The paths of the named subdirectories. */
const within = (parent: string, names: string): string[] => names.split(" ").map((name) => `${parent}/${name}/`);

const STORAGE = within("broker", "storage log-manager repair scrub set-aside");
const REPLICATION = ["broker/*", ...within("broker", "replication control outage peers waits")];
const COORDINATORS = within("broker", "coordination groups transactions");
const OBJECT_STORE = [...within("broker", "backup remote tiering"), "common/adapters/object-store/"];
const KAFKA_APIS = ["common/protocol/", ...within("broker", "context fetch-sessions handlers server")];
const REGISTRY = ["broker/registry/", "broker/http/api/registry/", "common/schemas/"];
const SECURITY = ["broker/security/", "broker/handlers/security/", "broker/server/", "common/adapters/tls/"];
const MIRROR = ["mirror/", "cli/mirror/", "broker/handlers/mirror/", "broker/replication/mirror/"];
const MOVES = ["common/planner/", ...within("controller", "balancing healing moves")];
const INSTALLATION = ["operator/", "charts/", "crds/"];

export const coveredPaths: Readonly<Record<string, readonly string[]>> = {
  simulation: [
    ...STORAGE,
    ...REPLICATION,
    ...COORDINATORS,
    ...OBJECT_STORE,
    ...KAFKA_APIS,
    ...within("broker", "dead-letters load registry tasks"),
    ...within("common", "base contract planner ports"),
    ...within("client", "consumer network producer"),
    "client/*",
    "controller/",
    "mirror/",
    "operator/adapters/",
  ],
  convergence: [
    ...MOVES,
    ...within("operator/reconcilers", "cluster topic user"),
    "operator/specs/",
    "broker/security/authorizer.ts",
    "controller/machine/tenant-checks.ts",
  ],
  plants: injectedBugs.flatMap(({ replaces, also }) => [replaces, also?.replaces ?? replaces]),
  fuzzing: [
    ...STORAGE,
    ...COORDINATORS,
    ...MOVES,
    ...within("broker", "control http/api replication/transport security"),
    ...within("common", "protocol schemas"),
    ...within("controller", "sessions store"),
    "client/schemas/",
  ],
  faults: [
    ...STORAGE,
    ...REPLICATION,
    ...COORDINATORS,
    ...OBJECT_STORE,
    ...KAFKA_APIS,
    ...within("broker", "client-state http process"),
    "common/adapters/",
  ],
  explorer: ["broker/replication/", "common/contract/*", ...within("controller", "machine recovery")],
  soak: [
    ...COORDINATORS,
    ...within("broker", "client-state control fetch-sessions lag quotas replication server tasks"),
    ...within("operator", "adapters hosting"),
    "console/server/",
  ],
  integration: [
    ...within("cli", "backup consume groups perf produce records schemas"),
    ...Object.values(PLANTS).map(({ file }) => file),
  ],
  releases: [
    ...STORAGE,
    ...COORDINATORS,
    ...within("broker", "backup control registry remote replication/mirror replication/transport"),
    ...within("controller", "demotion machine sessions store"),
    "operator/adapters/",
    "common/contract/",
  ],
  clients: [...KAFKA_APIS, ...COORDINATORS],
  "clients-secure": SECURITY,
  applications: [...KAFKA_APIS, ...COORDINATORS, ...REGISTRY],
  "applications-secure": [...SECURITY, "broker/http/api/registry/"],
  kafka: [
    ...KAFKA_APIS,
    ...SECURITY,
    ...OBJECT_STORE,
    ...within("broker", "dead-letters storage"),
    ...within("console", "api server"),
    "cli/client/",
    "client/",
  ],
  "slow-link": within("broker", "fetch-sessions handlers/cluster handlers/records server transactions"),
  degraded: [...REPLICATION, "broker/handlers/cluster/", ...within("controller", "demotion sessions")],
  migration: [...MIRROR, "cli/client/tokens/"],
  operator: [...INSTALLATION, "cli/*", "controller/*", ...within("controller", "commits sessions"), "tools/generate/"],
  packaging: [...within("cli", "container kafka-scripts local up"), "package/", "tools/*", "tools/image/"],
  dockerfile: ["Dockerfile", ".dockerignore", "package/", "tools/image/"],
  "kubernetes-faults": [...INSTALLATION, "broker/process/", "broker/outage/", "controller/recovery/"],
  "kubernetes-security": [...INSTALLATION, "cli/doctor/", "cli/port-forward/", "common/adapters/tls/"],
  "kubernetes-tenants": [
    ...INSTALLATION,
    ...within("broker", "quotas registry security"),
    "cli/tenants/",
    "controller/tenants/",
  ],
  "kubernetes-data": [...INSTALLATION, ...OBJECT_STORE, "cli/backup/", "cli/mirror/", "controller/backup/"],
  "kubernetes-volumes": [...MOVES, "operator/reconcilers/cluster/"],
};

/** The product code that no part covers, by the reason. */
export const uncoveredPaths: Readonly<Record<string, readonly string[]>> = {
  "the tests of these commands run in CI": [
    ...within("cli", "access brokers completion console conventions damage profiles reassign"),
    ...within("cli", "set-aside store terminal tiering transactions verify"),
  ],
  "the console's tests run in CI": ["console/*", ...within("console", "pod web")],
  "it only writes log lines, and its tests run in CI": ["broker/audit/"],
};
