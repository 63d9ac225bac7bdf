/**
 * Who may import whom. A room is a folder (the longest prefix wins); `may` names folders, or single files without their
 * suffix. Every room may import itself. To change what a room may import, change its row here in the same commit, and
 * say why.
 */
export interface Room {
  readonly path: string;
  readonly may: readonly string[];
  /** What to do instead, said to whoever breaks the row. */
  readonly door: string;
}

const [base, ports, contract, adapters] = [
  "common/base",
  "common/ports",
  "common/contract",
  "common/adapters",
] as const;

const common: readonly Room[] = [
  { path: base, may: [], door: "base imports nothing of ours: what knows Kafka or disks belongs to a room above" },
  { path: ports, may: [base], door: "a port speaks in terms of common/base only" },
  { path: contract, may: [base], door: "what two parts say to each other stands in common/contract itself" },
  { path: adapters, may: [base, ports, contract], door: "an adapter implements a port of common/ports" },
];

/** What a room of the broker may know of handlers when it calls them all alike. */
const anyHandler = ["broker/handlers/table", "broker/handlers/handler", "broker/context/context"];

/** Every room that holds state of clients counts its memory there. */
const clientState = "broker/client-state";

/** The components that handlers call. */
const belowHandlers = [
  base,
  ports,
  contract,
  "broker/wire",
  clientState,
  "broker/control",
  "broker/replication",
  "broker/coordination",
  "broker/groups",
  "broker/transactions",
  "broker/security",
  "broker/quotas",
  "broker/fetch-sessions",
  "broker/audit",
];

const broker: readonly Room[] = [
  { path: "broker/wire", may: [base], door: "wire turns bytes into values and back: sockets are in broker/server" },
  { path: clientState, may: [base], door: "client state is counted in bytes: the rooms that hold it know what it is" },
  {
    path: "broker/control",
    may: [base, ports, contract],
    door: "the session with the controller speaks common/contract; what follows from a row is decided above",
  },
  {
    path: "broker/storage",
    // Compaction takes records out of batches; what a marker says is part of a partition's state.
    may: [
      base,
      ports,
      "broker/wire/records/record-batch",
      "broker/wire/records/record-batch-records",
      "broker/wire/records/record-search",
      "broker/wire/records/record-filter",
      "broker/wire/records/end-marker",
    ],
    door: "take plain values as arguments; of wire only its record batches; the disk is common/ports/disk.ts",
  },
  {
    path: "broker/replication",
    // It writes the markers of transactions.
    may: [
      base,
      ports,
      contract,
      clientState,
      "broker/storage",
      "broker/wire/records/record-batch",
      "broker/wire/records/end-marker",
    ],
    door: "replication answers values; broker/handlers turns them into Kafka's responses; of wire only record batches",
  },
  {
    path: "broker/repair",
    may: [base, ports, contract, "broker/storage", "broker/replication", "broker/wire/records/record-batch"],
    door: "repair moves batches between replicas; broker/storage/repair decides what is written",
  },
  {
    path: "broker/coordination",
    may: [base, ports, clientState, "broker/wire", "broker/replication"],
    door: "what coordinators share knows neither groups nor transactions",
  },
  {
    path: "broker/transactions",
    may: [base, ports, clientState, "broker/wire", "broker/replication", "broker/coordination"],
    door: "a coordinator appends and reads through broker/replication, never through broker/storage",
  },
  {
    path: "broker/groups",
    may: [base, ports, clientState, "broker/wire", "broker/replication", "broker/coordination"],
    door: "a coordinator appends and reads through broker/replication, never through broker/storage",
  },
  {
    path: "broker/groups/share/membership",
    may: [base, ports, clientState, "broker/wire", "broker/replication", "broker/coordination", "broker/groups"],
    door: "members are managed by the group coordinator, which appends and reads through broker/replication",
  },
  {
    path: "broker/groups/share",
    // Aborted records are told apart by the headers of their batches.
    may: [base, ports, clientState, "broker/wire", "broker/replication", "broker/coordination"],
    door: "share partitions read through broker/replication, and keep their state through share-state-store.ts",
  },
  {
    path: "broker/security",
    may: [base, contract],
    door: "security judges what it is given: rows, messages of a login, names; who asks is another room's matter",
  },
  {
    path: "broker/quotas",
    may: [base, contract, clientState],
    door: "quotas count what they are told was used: who measures it is another room's matter",
  },
  {
    path: "broker/fetch-sessions",
    may: [base, contract, clientState, "broker/wire", "broker/replication", "broker/context/replicas"],
    door: "a fetch session tracks partitions; the Fetch handler reads them",
  },
  {
    path: "broker/audit",
    may: [base, contract, "broker/wire", "broker/security"],
    door: "the audit log records requests and their responses, and changes nothing",
  },
  {
    path: "broker/context",
    may: belowHandlers,
    door: "the context holds what handlers use, and imports no handler",
  },
  {
    path: "broker/handlers",
    may: [...belowHandlers, "broker/context"],
    door: "a handler validates, calls one room below it and fills the response: storage is reached through replication",
  },
  {
    path: "broker/server",
    may: [
      base,
      ports,
      "common/contract/acls",
      "broker/wire",
      "broker/security",
      "broker/quotas",
      "broker/replication/deadlines",
      ...anyHandler,
    ],
    door: "the server knows the handlers through broker/handlers/table.ts (handler.ts and context.ts are its terms)",
  },
  {
    path: "broker/peers",
    // A request to this very broker takes the handler that a connection would; frames are cut as the server cuts them.
    may: [base, ports, contract, "broker/wire", "broker/server/frames", ...anyHandler],
    door: "peers ask brokers by Kafka's protocol and know nothing of what is asked",
  },
  {
    path: "broker/http/api",
    // It is a Kafka client like any other. Which partition has a group is what coordinators say.
    may: [
      base,
      contract,
      "broker/wire",
      "broker/groups/coordinator",
      "broker/context/context",
      "broker/peers",
      "broker/security",
      "broker/quotas",
    ],
    door: "the HTTP API asks brokers through broker/peers; what the metadata says is in the context",
  },
  {
    path: "broker/http",
    may: [base, ports, contract, "broker/storage", "broker/replication", "broker/groups", "broker/transactions"],
    door: "HTTP shows the rooms; Kafka's protocol is in broker/wire and broker/server",
  },
  { path: "broker", may: ["common"], door: "the broker stands on common/ alone: what it hears is in common/contract" },
];

const controller: readonly Room[] = [
  {
    path: "controller/machine",
    may: [base, contract],
    door: "the machine is pure: take the value as an event's field",
  },
  {
    path: "controller/store",
    may: [base, ports, contract, "controller/machine"],
    door: "a store keeps what the machine says, and decides nothing",
  },
  {
    path: "controller",
    may: ["common"],
    door: "the controller stands on common/ alone: what brokers say is in common/contract",
  },
];

const operator: readonly Room[] = [
  // The definitions give each known configuration key its type.
  {
    path: "operator/resources",
    may: [base, contract],
    door: "resources hold schemas only: act on them in a reconciler",
  },
  {
    path: "operator/ports",
    may: [base, contract, "controller/machine", "controller/status", "operator/resources"],
    door: "a port is an interface: the shell that uses it stands in another room",
  },
  {
    path: "operator/specs",
    may: [base, contract, "operator/ports", "operator/resources"],
    door: "a spec builder is pure: what it needs is an argument",
  },
  {
    path: "operator/reconcilers",
    // Rows and requests are what a cluster's controller shows and takes.
    may: [base, contract, "controller/status", "operator/ports", "operator/resources", "operator/specs"],
    door: "declare a port in operator/ports; its adapters are handed in by the entry",
  },
  {
    path: "operator/inspection",
    may: [base, contract, "controller/view", "controller/status", "operator/ports"],
    door: "what a controller has committed is read through controller/view.ts",
  },
  {
    path: "operator/adapters",
    may: ["common", "controller/machine", "controller/store", "operator/ports", "operator/resources"],
    door: "an adapter implements a port of operator/ports or controller/store: declare the port there",
  },
  { path: "operator/cli", may: ["cli/main"], door: "this folder only passes on to cli/" },
  { path: "operator", may: ["common", "controller"], door: "the operator never imports brokers or the command line" },
];

/** What every command needs: words for people, and brokers to talk to. */
const commands = [base, contract, "cli/terminal", "cli/client", "cli/local/files"];
const commandDoor = "a command asks brokers through cli/client";

const cli: readonly Room[] = [
  { path: "cli/terminal", may: [base], door: "words and tables for people know no cluster" },
  {
    path: "cli/local",
    may: ["common", "cli/terminal"],
    door: "this folder reads what a data folder says of its processes: it starts none",
  },
  {
    path: "cli/up",
    may: ["common", "cli/terminal", "cli/local", "operator/resources"],
    door: "the supervisor starts processes and asks them over HTTP: it imports none of their code",
  },
  {
    path: "cli/client",
    may: [
      "common",
      "cli/local",
      "cli/terminal",
      "operator/adapters/kubernetes",
      "operator/ports",
      "operator/resources/security",
      "operator/specs",
    ],
    door: "finding and dialling a cluster knows no command",
  },
  // It decompresses one batch at a time and within a limit, which the client library does not.
  { path: "cli/consume", may: [...commands, "broker/wire"], door: commandDoor },
  // It reads the JSON that `consume` prints, and writes batches faster than the client library does.
  { path: "cli/produce", may: [...commands, "cli/consume/record-format", "broker/wire"], door: commandDoor },
  { path: "cli/damage", may: commands, door: commandDoor },
  {
    path: "cli/verify",
    may: [
      "common",
      "cli/terminal",
      "cli/local/cluster-file",
      "broker/scrub/offline-verification",
      "controller/store/store-files",
    ],
    door: "a stopped directory is read by the code that reads it when its process runs",
  },
  { path: "cli/groups", may: commands, door: commandDoor },
  { path: "cli/transactions", may: commands, door: commandDoor },
  { path: "cli/access", may: commands, door: commandDoor },
  { path: "cli/reassign", may: commands, door: commandDoor },
  { path: "cli", may: ["common"], door: "the command line starts the other parts' programs, and imports none of them" },
];

const around: readonly Room[] = [
  {
    path: "package",
    // The launcher for an unsupported Node has to exit with npm, as the command does.
    may: ["cli/local/launch-context"],
    door: "the build finds what it packs by its imports, and has none of it itself",
  },
  {
    path: "charts",
    // What the chart says of metrics and resources is written from where they are declared.
    may: ["common", "broker", "controller", "operator", "package/files", "package/components"],
    door: "packaging is made from what it packs, and knows nothing of tests",
  },
  {
    path: "test",
    may: ["common", "broker", "controller", "operator", "cli", "examples", "bench", "charts", "package"],
    door: "tests may import everything",
  },
  {
    path: "test/conformance",
    // It starts what users start and looks at the controller and at bytes on disk, with eyes that no client lends it.
    may: [
      adapters,
      "broker/wire/records/record-batch",
      "cli/client/running",
      "cli/local/controller-client",
      "cli/up/testing/site",
    ],
    door: "drivers know their client only; what holds of brokers is asked through test/conformance/cluster.ts",
  },
  {
    path: "test/conformance/security",
    // It writes the same frames to Kafka and to Tidemark.
    may: [
      "common",
      "broker/wire",
      "broker/security/testing",
      "cli/client/running",
      "cli/up/testing",
      "test/conformance",
    ],
    door: "Kafka and Tidemark are asked alike: by frames of the protocol",
  },
  {
    path: "test/conformance/client-config",
    // It gives the same files to Kafka's classes and to the command's reader.
    may: ["common", "bench/jars", "cli/client/client-security", "cli/up/testing"],
    door: "Java and the command read the same files: nothing else is compared here",
  },
  {
    path: "bench",
    may: ["common", "broker", "cli/local"],
    door: "a bench measures one room, or what users have: the command, a client, free ports",
  },
  { path: "examples", may: [base], door: "an example uses the system as its users do" },
];

export const rooms: readonly Room[] = [...common, ...broker, ...controller, ...operator, ...cli, ...around];

/** Files of state and arithmetic: no await, clock, randomness, logging or metrics. */
export const isPure = (path: string): boolean =>
  !path.endsWith(".test.ts") &&
  (path.startsWith("controller/machine/") ||
    path.startsWith("operator/specs/") ||
    (path.startsWith("broker/") && /(^|\/)([\w-]+-state|progress|high-watermark)\.ts$/.test(path)));
