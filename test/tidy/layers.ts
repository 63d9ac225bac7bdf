import { broker } from "./broker-layers.ts";
import { adapters, base, contract, type Layer, ports } from "./layer.ts";

/** The launchers and the wait helper of tests and benchmarks. */
const testing = "common/testing";

/** The code that test suites and benchmarks share. */
export const harness = "test/harness";

/**
 * A suite is a directory of test/. Of test/ and bench/, it imports only itself and the harness, with these exceptions.
 * The harness imports no suite. "test" stands for the files directly in test/.
 */
export const suiteExceptions: Readonly<Record<string, readonly string[]>> = {
  // These files check the repository, including the lists and generators that the suites keep.
  test: ["test/tidy", "test/jest/integration", "test/crds/command-line"],
  // The tiers schedule searches, scenarios and test files by name, and find the parts that a file or its plant affects.
  "test/tiers": [
    "test/explorer/bounds",
    "test/explorer/plants",
    "test/e2e/kubernetes/scenario-list",
    "test/jest/integration",
    "test/jest/reach",
    "test/simulation/plants/plants",
  ],
  // `make test-changed` names the nightly parts.
  "test/jest": ["test/tiers/covering-parts"],
  // The drill runs on the simulator's machines.
  "test/drill": ["test/simulation/world", "test/simulation/clients/connection"],
  // A release records the resources that its CRD cases accept.
  "test/compat": ["test/crds/cases", "test/crds/judge"],
};

const common: readonly Layer[] = [
  { path: base, may: [], hint: "code that depends on Kafka or disks belongs in a higher layer" },
  { path: ports, may: [base], hint: "a port uses only types of common/base" },
  { path: contract, may: [base], hint: "define messages between components in common/contract itself" },
  { path: "common/planner", may: [base, contract], hint: "the planner is pure: add the value to its model" },
  { path: "common/protocol", may: [base], hint: "the protocol only encodes and decodes: it opens no socket" },
  { path: "common/schemas", may: [base, contract], hint: "parsers and comparisons are pure: pass them the texts" },
  {
    path: adapters,
    may: [base, ports, contract, "common/schemas/job-types", "common/schemas/limits"],
    hint: "an adapter implements a port of common/ports",
  },
  { path: testing, may: [base, adapters], hint: "a launcher starts a program, and imports none of its code" },
];

const controller: readonly Layer[] = [
  {
    path: "controller/machine",
    may: [base, contract, "common/planner"],
    hint: "the machine is pure: take the value as an event's field",
  },
  {
    path: "controller/store",
    may: [base, ports, contract, "controller/machine"],
    hint: "a store persists the machine's changes, and decides nothing",
  },
  {
    path: "controller",
    may: ["common"],
    hint: "the controller depends only on common/: the brokers' messages are in common/contract",
  },
];

const operator: readonly Layer[] = [
  // The CRDs give each known configuration key its type.
  {
    path: "operator/resources",
    may: [base, contract],
    hint: "resources hold schemas only: act on them in a reconciler",
  },
  {
    path: "operator/ports",
    may: [base, contract, "controller/machine", "operator/resources"],
    hint: "a port is an interface: the code that uses it belongs in another layer",
  },
  {
    path: "operator/specs",
    may: [base, contract, "operator/ports", "operator/resources"],
    hint: "a spec builder is pure: what it needs is an argument",
  },
  {
    path: "operator/reconcilers",
    // A shrink must leave the disks below the planner's target.
    may: [base, contract, "common/planner/constraints", "operator/ports", "operator/resources", "operator/specs"],
    hint: "declare a port in operator/ports; the entry point injects its adapters",
  },
  {
    path: "operator/inspection",
    may: [base, contract, "controller/view", "operator/ports"],
    hint: "what a controller has committed is read through controller/view.ts",
  },
  {
    path: "operator/adapters",
    may: ["common", "controller/machine", "controller/store", "operator/ports", "operator/resources"],
    hint: "an adapter implements a port of operator/ports or controller/store: declare the port there",
  },
  { path: "operator/cli", may: ["cli/main"], hint: "this directory only forwards to cli/" },
  { path: "operator", may: ["common", "controller"], hint: "the operator never imports brokers or the command line" },
];

/** What every command needs: terminal output, and connections to brokers. */
const commands = [base, contract, "common/protocol/apis", "client", "cli/terminal", "cli/client", "cli/local/files"];
const commandHint = "a command selects its cluster with cli/client, and sends requests with client/";
const commandLayer = (path: string): Layer => ({ path, may: commands, hint: commandHint });

const cli: readonly Layer[] = [
  {
    path: "client",
    may: [base, contract, "common/protocol", "common/schemas", "common/adapters/node-clock"],
    hint: "the Kafka client shares only encodings with the broker, and knows no options or terminal",
  },
  { path: "cli/terminal", may: [base], hint: "terminal output does not depend on a cluster" },
  {
    path: "cli/local",
    may: ["common", "cli/terminal", "client/schemas/registry-settings"],
    hint: "this layer reads a data directory's record of its processes, and starts none",
  },
  {
    path: "cli/up",
    may: [
      "common",
      "cli/terminal",
      "cli/local",
      "cli/backup",
      "cli/client/registry-options",
      "operator/resources",
      "operator/specs/naming",
      // It applies demotions, Topics and Users with the operator's requests.
      "operator/specs/demotion-requests",
      "operator/specs/topic-requests",
      "operator/reconcilers/user/user-requests",
      "operator/reconcilers/admin-outcome",
      // Before it adopts brokers, it reads their release from the metadata: their controller may be down.
      "controller/machine/old-brokers",
      "controller/store/store-files",
    ],
    hint: "the supervisor starts processes and queries them over HTTP: it runs none of their services",
  },
  {
    path: "cli/client",
    may: [
      "common",
      "client",
      "cli/local",
      "cli/terminal",
      "operator/adapters/kubernetes",
      "operator/ports",
      "operator/resources/security",
      "operator/specs",
      // It finds a User's Cluster, Secret and Kafka name by the operator's rules.
      "operator/resources/user",
      "operator/reconcilers/cluster-reference",
      "operator/reconcilers/user/user-plan",
    ],
    hint: "finding and connecting to a cluster depends on no command",
  },
  {
    path: "cli/console",
    may: ["common", "client", "console/server", "cli/terminal", "cli/client", "cli/local"],
    hint: "the command selects a cluster and a port, and console/ does the rest",
  },
  // A group member asks the kernel whether its output is closed.
  { path: "cli/consume", may: [...commands, "common/adapters/system-calls"], hint: commandHint },
  // It reads the JSON that `consume` prints.
  {
    path: "cli/produce",
    may: [...commands, "cli/consume/record-format", "common/schemas/json-text"],
    hint: commandHint,
  },
  { path: "cli/conventions", may: [base, "cli/terminal"], hint: "conventions apply to every command, and import none" },
  { path: "cli/completion", may: [...commands, "cli/conventions"], hint: commandHint },
  ...["cli/damage", "cli/profiles"].map(commandLayer),
  // It selects records as `consume` does.
  { path: "cli/records", may: [...commands, "cli/consume", "common/protocol/records/read-epochs"], hint: commandHint },
  commandLayer("cli/perf"),
  {
    path: "cli/port-forward",
    may: [...commands, "common/protocol", "common/adapters/process-end"],
    hint: "the proxy reads Kafka's frames, and reaches Kubernetes only through cli/client",
  },
  {
    path: "cli/verify",
    may: [
      "common",
      "cli/terminal",
      "cli/local/cluster-file",
      "broker/scrub/offline-verification",
      "controller/store/store-files",
    ],
    hint: "a stopped directory is read by the code that reads it when its process runs",
  },
  {
    path: "cli/backup",
    may: [
      ...commands,
      "common",
      "cli/local/store-option",
      "broker/backup/catalog",
      "broker/backup/admin/reports",
      "broker/backup/admin/rejection",
      "broker/backup/erasure/removal",
    ],
    hint: "without a cluster, an object store is read by the code that reads it in a broker",
  },
  {
    path: "mirror",
    may: [base, contract, "common/protocol", "client"],
    hint: "the mirror is an ordinary Kafka client of two clusters, and knows no options or terminal",
  },
  {
    path: "mirror/check",
    // It validates the manifests that it prints.
    may: [base, contract, "common/protocol", "client", "mirror", "operator/resources"],
    hint: "the check is an ordinary Kafka client of the source, and knows no options or terminal",
  },
  {
    path: "cli/mirror",
    may: [...commands, "common", "mirror"],
    hint: "the command selects two clusters, and mirror/ does the rest",
  },
  ...["cli/access", "cli/brokers", "cli/groups", "cli/set-aside", "cli/transactions"].map(commandLayer),
  { path: "cli/schemas", may: [...commands, "cli/profiles/profile-files"], hint: commandHint },
  {
    path: "cli/doctor",
    may: [
      "common",
      "client",
      "cli",
      "operator/adapters/kubernetes",
      "operator/ports",
      "operator/resources",
      "operator/specs",
      // A local backup is judged by the rule of the condition BackupReady.
      "operator/reconcilers/cluster/status/backup-status",
    ],
    hint: "the checks read resources and ask brokers, and change nothing",
  },
  {
    path: "cli/tenants",
    may: [...commands, "cli/kubernetes-status", "operator/adapters/kubernetes", "operator/ports", "operator/specs"],
    hint: "the command reads the operator's reports from the API server",
  },
  { path: "cli/reassign", may: [...commands, "common/planner"], hint: commandHint },
  {
    path: "cli",
    may: ["common", "client"],
    hint: "the command line starts the other parts' programs, and imports none of them",
  },
];

const webConsole: readonly Layer[] = [
  { path: "console/api", may: [base, contract], hint: "the browser loads this code too: it cannot use Node" },
  {
    path: "console/web",
    may: [base, contract, "console/api"],
    hint: "the browser reaches the server through console/api",
  },
  {
    path: "console",
    may: ["common", "client"],
    mayNot: ["console/web"],
    hint: "the console is an ordinary Kafka client: move what it shares with a command into client/",
  },
];

const around: readonly Layer[] = [
  {
    path: "package",
    may: ["cli/local/test-cluster-messages", "console/server/assets", testing],
    hint: "the build finds the files to pack by following imports, and imports none of them",
  },
  {
    path: "tools",
    // The chart's descriptions of metrics and resources are generated from their declarations.
    // The development image has a link for each of Kafka's scripts.
    may: [
      "common",
      "broker",
      "controller",
      "operator",
      "package/bundle",
      "package/files",
      "package/components",
      "cli/kafka-scripts/names",
    ],
    hint: "packaging is generated from the code that it packs, and does not depend on tests",
  },
  {
    path: "test",
    may: [
      "common",
      "broker",
      "controller",
      "operator",
      "cli",
      "client",
      "console",
      "mirror",
      "examples",
      "tools",
      "package",
    ],
    hint: "tests may import all of the product",
  },
  {
    path: "test/conformance",
    // It starts what users start, and inspects the controller and the bytes on disk, which no client can do.
    may: [
      adapters,
      testing,
      "common/base/ids",
      "common/contract/controller-status",
      "common/protocol/records/record-batch",
      "cli/client/running",
      "cli/local/controller-client",
      "cli/up/testing/site",
      harness,
    ],
    hint: "drivers use only their client; query broker state through test/harness/clients/cluster.ts",
  },
  {
    path: "test/conformance/security",
    may: ["common", "broker/security/testing", "cli/client/running", "cli/up/testing", "test/conformance", harness],
    hint: "Kafka and Tidemark get the same protocol frames",
  },
  {
    path: "test/conformance/mirroring/tokens",
    may: ["common", "cli/client/tokens/testing", "test/conformance", harness],
    hint: "the test provides issuers and a proxy for Kafka, and uses the mirror only through its commands",
  },
  {
    path: "test/conformance/fetch",
    may: ["common", "client", "cli/up/testing", "test/conformance", harness],
    hint: "Kafka and Tidemark get the same fetch requests",
  },
  {
    path: "test/conformance/client-config",
    may: ["common", harness, "cli/client/client-security", "cli/up/testing"],
    hint: "Java and the command read the same files: nothing else is compared here",
  },
  {
    path: "bench",
    may: ["common", "broker", "cli/local", harness],
    hint: "a benchmark measures one layer, or what users have: the command, a client, free ports",
  },
  {
    path: "bench/console",
    may: ["bench", "common", "console/api", harness],
    hint: "the console is measured as a process of its own, through a browser or its API",
  },
  {
    path: "bench/planner",
    may: ["common", "controller/machine", `${harness}/measurement`],
    hint: "the planner is measured as a pure function, without a cluster",
  },
  {
    path: "bench/tenants",
    may: ["bench", "common", "cli/local", "controller/controller", harness],
    hint: "`tidemark up` has no tenants, so this benchmark configures its controller as the operator would",
  },
  { path: "examples", may: [base], hint: "an example uses the system as its users do" },
];

export const layers: readonly Layer[] = [
  ...common,
  ...broker,
  ...controller,
  ...operator,
  ...cli,
  ...webConsole,
  ...around,
];

/** Files of state and arithmetic: no await, clock, randomness, logging or metrics. */
export const isPure = (path: string): boolean =>
  !path.endsWith(".test.ts") &&
  (path.startsWith("controller/machine/") ||
    path.startsWith("broker/backup/expiry/decide/") ||
    path.startsWith("broker/storage/directory/decide/") ||
    path.startsWith("broker/storage/recovery/decide/") ||
    path.startsWith("common/planner/") ||
    path.startsWith("operator/specs/") ||
    (path.startsWith("broker/") && /(^|\/)([\w-]+-state|progress|high-watermark)\.ts$/.test(path)));
