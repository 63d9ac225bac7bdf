import { topicId } from "#base/ids.ts";
import type { AdminRequest, NewTopic, Outcome, Requester } from "#contract/admin-calls.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { Tenancy, TenantLimits } from "#contract/tenancy.ts";
import { apply } from "../apply.ts";
import { decide } from "../decide.ts";
import type { Event } from "../events.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, type State, stateOf, topicByName } from "../state.ts";
import { registrationOf } from "./registration.ts";

export const TEAM: Requester = { namespace: "team" };

/** The state machine of a Cluster in namespace kafka, with four brokers. A null requester is an administrator. */
export class TenantMachine {
  state: State;
  #topicCount = 0;

  constructor(limits: TenantLimits = {}, config: ConfigMap = {}) {
    const stored = { ...EMPTY_STORED_STATE, clusterId: "c" };
    this.state = stateOf(stored, FIRST_VERSION, { "default.replication.factor": "3", ...config });
    this.configure({ limits: [limits] });
    for (const id of [1, 2, 3, 4]) {
      this.#decide({ kind: "brokerRegistered", registration: registrationOf(id, { clusterId: "c" }) });
    }
  }

  configure(rules: Partial<Tenancy>): void {
    this.state = { ...this.state, tenancy: { namespace: "kafka", adoption: [], creation: [], limits: [], ...rules } };
  }

  topic(name: string): TopicRow {
    return topicByName(this.state, name)!;
  }

  create(requester: Requester | null, ...wanted: (Partial<NewTopic> & { name: string })[]): Outcome[] {
    const defaults = { partitionCount: -1, replicationFactor: -1, assignments: null, config: {} };
    const topics = wanted.map((one) => ({ ...defaults, ...one }));
    const topicIds = topics.map(() => topicId(String(++this.#topicCount).padStart(32, "0")));
    const request = { kind: "createTopics", topics, validateOnly: false, requester: requester ?? undefined } as const;
    return this.#decide({ kind: "topicsCreateRequested", request, topicIds, start: 0 });
  }

  grow(requester: Requester | null, name: string, totalCount: number): Outcome {
    const topics = [{ name, totalCount, assignments: null }];
    const request = {
      kind: "createPartitions",
      topics,
      validateOnly: false,
      requester: requester ?? undefined,
    } as const;
    return this.#decide({ kind: "partitionsCreateRequested", request, start: 0 })[0]!;
  }

  /** A null value deletes the key. */
  alter(requester: Requester | null, name: string, config: Record<string, string | null>): Outcome {
    const changes = Object.entries(config).map(
      ([key, value]) => ({ key, operation: value === null ? "delete" : "set", value }) as const,
    );
    const resources = [{ kind: "topic", name, changes }] as const;
    const request = {
      kind: "alterConfigs",
      resources,
      validateOnly: false,
      requester: requester ?? undefined,
    } as const;
    return this.#decide({ kind: "configsAlterRequested", request })[0]!;
  }

  replicate(requester: Requester, topic: string, replicationFactor: number): Outcome {
    const request = { kind: "setReplicationFactor", topic, replicationFactor, requester } as const;
    return this.#decide({ kind: "replicationFactorRequested", request, countMax: 10 })[0]!;
  }

  delete(requester: Requester, name: string): Outcome {
    const request = { kind: "deleteTopics", topics: [{ name, topicId: null }], requester } as const;
    return this.#decide({ kind: "topicsDeleteRequested", request })[0]!;
  }

  /** A null namespace releases the topic. */
  own(name: string, namespace: string | null, more: Partial<Ownership> = {}): Outcome {
    const owner = namespace === null ? null : ({ namespace, name, uid: namespace, deletionPolicy: "Retain" } as const);
    const topics = [{ topicId: this.topic(name).topicId, owner, ...more }];
    return this.#decide({ kind: "topicsOwnRequested", request: { kind: "ownTopics", topics } })[0]!;
  }

  #decide(event: Event): Outcome[] {
    const { commits, answer } = decide(this.state, event);
    for (const commit of commits) this.state = apply(this.state, commit, FIRST_VERSION);
    if (answer.kind !== "admin") return [];
    const response = answer.response as Outcome & { topics?: Outcome[]; resources?: Outcome[] };
    return response.topics ?? response.resources ?? [response];
  }
}

type Ownership = Extract<AdminRequest, { kind: "ownTopics" }>["topics"][number];
