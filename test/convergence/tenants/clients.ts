import { silent } from "#base/logging.ts";
import { Metrics } from "#base/metrics.ts";
import type { AclRow, Operation } from "#contract/acls.ts";
import type { AdminRequest, Requester } from "#contract/admin-calls.ts";
import { AccessControl, Client } from "../../../broker/security/access-control.ts";
import type { State } from "../../../controller/machine/state.ts";
import { configOf } from "./manifests.ts";
import { type ClientRequest, HOME } from "./scenario.ts";

export const OPERATION_OF: Readonly<Record<ClientRequest["action"], Operation>> = {
  create: "CREATE",
  grow: "ALTER",
  configure: "ALTER_CONFIGS",
  delete: "DELETE",
};

interface User {
  readonly namespace: string;
  readonly user: string;
}

/** A broker's real authorization. Its connections, and so its cached verdicts, last for the whole run. */
export class Broker {
  readonly #access: AccessControl;
  readonly #clients = new Map<string, Client>();
  #security: State["security"] | null = null;
  #topics = new Map<string, ReturnType<State["topics"]["get"]>>();

  constructor() {
    this.#access = new AccessControl(
      { logger: silent, metrics: new Metrics() },
      {
        superUsers: [],
        mode: "Enforce",
        security: () => this.#security,
        topicByName: (name) => this.#topics.get(name),
      },
    );
  }

  get acls(): Iterable<AclRow> {
    return this.#access.rules.values();
  }

  receive({ security, topics }: State): void {
    this.#security = security;
    this.#topics = new Map([...topics.values()].map((row) => [row.name, row]));
  }

  allows(user: User, { operation, topic }: { operation: Operation; topic: string }): boolean {
    return this.#clientOf(user).rights.allows(operation, "TOPIC", topic);
  }

  /** What the broker sends to the controller; null if it denies the request. */
  forward(request: ClientRequest): AdminRequest | null {
    if (request.namespace === HOME) return adminRequestOf(request, undefined);
    const { action, topic } = request;
    const operation = OPERATION_OF[action];
    if (!this.allows(request, { operation, topic })) return null;
    const changed = action === "create" ? undefined : { operation, topics: [topic] };
    return adminRequestOf(request, this.#access.requesterOf(this.#clientOf(request), changed));
  }

  #clientOf({ namespace, user }: User): Client {
    const principal = `User:${namespace}.${user}`;
    return this.#clients.getOrInsertComputed(
      principal,
      () => new Client(this.#access, { principal, host: "10.0.0.1" }),
    );
  }
}

function adminRequestOf(request: ClientRequest, requester: Requester | undefined): AdminRequest {
  const { namespace, topic: name, partitions, replicationFactor = -1, retentionMs = -1 } = request;
  const common = { requester, validateOnly: false };
  switch (request.action) {
    case "create": {
      const size = { partitionCount: partitions ?? -1, replicationFactor, assignments: null };
      return { kind: "createTopics", topics: [{ name, ...size, config: configOf(namespace, request) }], ...common };
    }
    case "grow": {
      const topics = [{ name, totalCount: 1 + (partitions ?? 1), assignments: null }];
      return { kind: "createPartitions", topics, ...common };
    }
    case "configure": {
      const changes = [{ key: "retention.ms", operation: "set", value: String(retentionMs) } as const];
      return { kind: "alterConfigs", resources: [{ kind: "topic", name, changes }], ...common };
    }
    case "delete":
      return { kind: "deleteTopics", topics: [{ name, topicId: null }], requester };
  }
}
