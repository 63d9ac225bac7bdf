import { base, contract, type Layer, ports } from "./layer.ts";

/** The modules that a broker layer needs to call any handler generically. */
const anyHandler = ["broker/handlers/table", "broker/handlers/handler", "broker/context/context"];

/** Every layer that holds client state accounts for its memory there. */
const clientState = "broker/client-state";

/** Every layer with background work schedules it there. */
const tasks = "broker/tasks";

/** The components that handlers call. */
const belowHandlers = [
  base,
  ports,
  contract,
  "common/protocol",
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
  "broker/set-aside",
];

/** These run at partition leaders and share coordinators, which the group coordinator reaches only by requests. */
const shareRecords = ["broker/groups/share/delivery", "broker/groups/share/coordinator"];

const belowRemote = [
  base,
  ports,
  contract,
  tasks,
  "broker/control",
  "broker/storage",
  "broker/replication",
  "common/protocol/records",
];

export const broker: readonly Layer[] = [
  {
    path: clientState,
    may: [base],
    hint: "count only bytes here: the state's types belong to the layers that hold it",
  },
  { path: tasks, may: [base, contract], hint: "the scheduler knows no feature: pass the behaviour as a task's option" },
  {
    path: "broker/control",
    may: [base, ports, contract],
    hint: "the controller session uses common/contract; higher layers act on the rows",
  },
  {
    path: "broker/storage",
    // Compaction removes records from batches; transaction markers are part of a partition's state.
    may: [
      base,
      ports,
      "common/protocol/records/record-batch",
      "common/protocol/records/record-batch-records",
      "common/protocol/records/record-search",
      "common/protocol/records/record-filter",
      "common/protocol/records/end-marker",
    ],
    hint: "take plain values as arguments; use only the protocol's record batches; the disk is common/ports/disk.ts",
  },
  {
    path: "broker/replication",
    // It writes the markers of transactions.
    may: [
      base,
      ports,
      contract,
      tasks,
      clientState,
      "broker/storage",
      "common/protocol/records/record-batch",
      "common/protocol/records/end-marker",
    ],
    hint: "replication returns values, from which broker/handlers builds responses; it uses only record batches",
  },
  { path: "broker/outage", may: ["common", "broker/control", "broker/replication"], hint: "it only marks replicas" },
  {
    path: "broker/repair",
    may: [
      base,
      ports,
      contract,
      tasks,
      "broker/set-aside/pending-copies",
      "broker/storage",
      "broker/replication",
      "common/protocol/records/record-batch",
    ],
    hint: "repair moves batches between replicas; broker/storage/repair decides what is written",
  },
  {
    path: "broker/set-aside",
    may: [
      base,
      ports,
      contract,
      tasks,
      "broker/storage",
      "broker/replication",
      "broker/peers/offset-request",
      "common/protocol/apis/23-offset-for-leader-epoch",
      "common/protocol/question",
      "common/protocol/records/record-batch",
    ],
    hint: "the broker stores and serves set-aside batches; the client decodes them",
  },
  {
    path: "broker/remote",
    may: belowRemote,
    hint: "tiering and backup both build on the remote layer; it calls them only through RemoteLayerOptions",
  },
  {
    path: "broker/tiering",
    may: [...belowRemote, "broker/remote"],
    hint: "tiering moves batches between replicas and the object store; broker/remote-services.ts connects it",
  },
  {
    path: "broker/backup",
    may: [
      base,
      ports,
      contract,
      tasks,
      "broker/control",
      "broker/coordination",
      "broker/groups",
      "broker/storage",
      "broker/replication",
      "broker/remote",
      "broker/transactions",
      "common/protocol",
    ],
    hint: "backup reaches tiering and the rest of its broker through backup-host.ts",
  },
  {
    path: "broker/coordination",
    may: [base, ports, clientState, "common/protocol", "broker/replication"],
    hint: "code that coordinators share depends on neither groups nor transactions",
  },
  {
    path: "broker/transactions",
    may: [base, ports, clientState, "common/protocol", "broker/replication", "broker/coordination"],
    hint: "a coordinator appends and reads through broker/replication, never through broker/storage",
  },
  {
    path: "broker/groups",
    may: [base, ports, clientState, "common/protocol", "broker/replication", "broker/coordination"],
    mayNot: shareRecords,
    hint: "a coordinator appends and reads through broker/replication, never through broker/storage",
  },
  {
    path: "broker/groups/share/membership",
    may: [base, ports, clientState, "common/protocol", "broker/replication", "broker/coordination", "broker/groups"],
    mayNot: shareRecords,
    hint: "members are managed by the group coordinator, which appends and reads through broker/replication",
  },
  {
    path: "broker/groups/share",
    // Aborted records are recognized by the headers of their batches.
    may: [
      "common/contract/dead-letters",
      base,
      ports,
      clientState,
      "common/protocol",
      "broker/replication",
      "broker/coordination",
    ],
    mayNot: ["broker/groups/share/membership"],
    hint: "share partitions read through broker/replication, and keep their state through share-state-store.ts",
  },
  {
    path: "broker/registry",
    may: [
      base,
      contract,
      clientState,
      "common/protocol",
      "common/schemas/job-types",
      "common/schemas/limits",
      "broker/context",
      "broker/coordination",
      "broker/peers",
      "broker/replication",
      "broker/security",
    ],
    hint: "the registry parses schemas only through its worker, and appends and reads through broker/coordination",
  },
  {
    path: "broker/dead-letters",
    may: [
      base,
      contract,
      "common/protocol",
      "broker/context",
      "broker/groups/share/delivery",
      "broker/peers",
      "broker/quotas",
      "broker/security",
    ],
    hint: "dead letters are read through their share partition, and written with Produce requests",
  },
  {
    path: "broker/security",
    may: [base, contract],
    hint: "security evaluates its arguments (rows, SASL messages, names) and does not depend on its callers",
  },
  {
    path: "broker/quotas",
    may: [base, contract, clientState],
    hint: "quotas count the usage that is reported to them: another layer measures it",
  },
  {
    path: "broker/fetch-sessions",
    may: [base, contract, clientState, "common/protocol", "broker/replication"],
    hint: "a fetch session tracks partitions; the Fetch handler reads them",
  },
  {
    path: "broker/audit",
    may: [base, contract, "common/protocol", "broker/security"],
    hint: "the audit log records requests and their responses, and changes nothing",
  },
  {
    path: "broker/context",
    may: [...belowHandlers, tasks, "broker/backup/backup-service"],
    hint: "the context holds what handlers use, and imports no handler",
  },
  {
    path: "broker/handlers",
    may: [...belowHandlers, "broker/context"],
    hint: "a handler validates, calls one lower layer and fills the response: storage is reached through replication",
  },
  {
    path: "broker/server",
    may: [
      base,
      ports,
      "common/contract/acls",
      "common/protocol",
      "broker/security",
      "broker/quotas",
      "broker/replication/deadlines",
      "broker/replication/rack-traffic",
      ...anyHandler,
    ],
    hint: "the server reaches handlers through broker/handlers/table.ts (with the types of handler.ts and context.ts)",
  },
  {
    path: "broker/peers",
    // A request to the local broker calls the same handler as a connection; frames are split as in the server.
    may: [base, ports, contract, "common/protocol", ...anyHandler],
    hint: "peers send Kafka requests to brokers and do not depend on their content",
  },
  {
    path: "broker/http/api",
    // It is a Kafka client like any other. The group coordinator maps groups to partitions.
    may: [
      base,
      contract,
      "common/adapters/express-router",
      "common/protocol",
      // It compares JSON values as `tidemark produce` does.
      "common/schemas/json-text",
      "broker/groups/coordinator",
      "broker/context/context",
      "broker/peers",
      "broker/security",
      "broker/quotas",
    ],
    hint: "the HTTP API sends requests through broker/peers, and reads metadata from the context",
  },
  {
    path: "broker/http",
    may: [
      base,
      ports,
      contract,
      "common/adapters/express-router",
      "common/adapters/metrics-registry",
      "broker/storage",
      "broker/replication",
      "broker/groups",
      "broker/transactions",
    ],
    mayNot: shareRecords,
    hint: "HTTP exposes the state of other layers; Kafka's protocol is in common/protocol and broker/server",
  },
  { path: "broker", may: ["common"], hint: "the broker depends only on common/: see common/contract for messages" },
];
