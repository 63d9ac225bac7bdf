import { backoffMs } from "#base/backoff.ts";
import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId, PartitionIndex, TopicId } from "#base/ids.ts";
import type { Deadlines } from "../../../replication/deadlines.ts";
import type { ShareKey } from "../delivery/share-state-store.ts";

/** What requests to share coordinators say of one partition, and what their answers do. */
export interface OfPartition {
  readonly partition: PartitionIndex;
}
export interface Result extends OfPartition {
  readonly errorCode: number;
}
export type ByTopic<P extends OfPartition> = readonly {
  readonly topicId: TopicId;
  readonly partitions: readonly P[];
}[];

/** One request to one broker; null: no answer came. */
export type Send<P extends OfPartition, R extends Result> = (
  broker: BrokerId,
  request: {
    readonly groupId: string;
    readonly topics: { topicId: TopicId; partitions: P[] }[];
    readonly lane: string;
  },
) => Promise<ByTopic<R> | null>;

export interface StateRequestPorts {
  readonly clock: Clock;
  readonly deadlines: Deadlines;
  /** The broker that keeps the state of a partition; null while there is none. Has what is missing made. */
  coordinatorOf(key: ShareKey): BrokerId | null;
}

interface Task<P, R> {
  readonly key: ShareKey;
  /** Called for each attempt. Null if the request is no longer wanted. */
  readonly content: () => P | null;
  readonly endsAtMs: number;
  tries: number;
  readonly settle: (result: R | null, errorCode: number) => void;
}

/** Coordinators that move are found within a second or two. Clients of share groups wait for up to 30 seconds. */
const TRY_MS_MAX = 10_000;
const RETRYING_MAX = 10_000;
const BACKOFF = { minMs: 20, maxMs: 500 };

/** The coordinator has moved, or is about to. */
const retriable: ReadonlySet<number> = new Set([
  kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS,
  kafkaErrors.COORDINATOR_NOT_AVAILABLE,
  kafkaErrors.NOT_COORDINATOR,
]);

/**
 * Asks share coordinators one kind of question. For each group one request to each broker is under way. What comes
 * meanwhile goes together into the next one. Questions about states of which the last one has failed go their own way,
 * so that the others do not wait behind a partition without its followers.
 */
export class StateRequests<P extends OfPartition, R extends Result> {
  readonly #ports: StateRequestPorts;
  readonly #send: Send<P, R>;
  #waiting: Task<P, R>[] = [];
  readonly #busy = new Set<string>();
  /** States about which the last question has failed. */
  readonly #retrying = new Set<string>();
  #isDue = false;
  #isStopped = false;

  constructor(ports: StateRequestPorts, send: Send<P, R>) {
    this.#ports = ports;
    this.#send = send;
  }

  /** Kafka's code, and with 0 the result. Never rejects. */
  ask(key: ShareKey, content: () => P | null): Promise<{ readonly errorCode: number; readonly result: R | null }> {
    return new Promise((resolve) => {
      this.#add({
        key,
        content,
        endsAtMs: this.#ports.clock.monotonic() + TRY_MS_MAX,
        tries: this.#retrying.has(keyNameOf(key)) ? 1 : 0,
        settle: (result, errorCode) => resolve({ errorCode, result: errorCode === 0 ? result : null }),
      });
    });
  }

  stop(): void {
    this.#isStopped = true;
    for (const { settle } of this.#waiting.splice(0)) settle(null, kafkaErrors.COORDINATOR_NOT_AVAILABLE);
  }

  #add(task: Task<P, R>): void {
    if (this.#isStopped) return task.settle(null, kafkaErrors.COORDINATOR_NOT_AVAILABLE);
    this.#waiting.push(task);
    if (this.#isDue) return;
    this.#isDue = true;
    this.#ports.clock.soon(() => {
      this.#isDue = false;
      this.#flush();
    });
  }

  #flush(): void {
    const requests = new Map<string, { broker: BrokerId; tasks: Map<string, Task<P, R>> }>();
    const left: Task<P, R>[] = [];
    for (const task of this.#waiting.splice(0)) {
      const broker = this.#ports.coordinatorOf(task.key);
      if (broker === null) {
        this.#tryLater(task, kafkaErrors.COORDINATOR_NOT_AVAILABLE);
        continue;
      }
      const way = `${broker} ${task.tries > 0} ${task.key.group}`;
      const request = requests.get(way) ?? { broker, tasks: new Map<string, Task<P, R>>() };
      const name = nameOf(task.key.topicId, task.key.partition);
      // An answer names a partition once.
      if (this.#busy.has(way) || request.tasks.has(name)) left.push(task);
      else requests.set(way, { broker, tasks: request.tasks.set(name, task) });
    }
    this.#waiting.push(...left);
    for (const [way, { broker, tasks }] of requests) void this.#ask(way, broker, tasks);
  }

  async #ask(way: string, broker: BrokerId, tasks: ReadonlyMap<string, Task<P, R>>): Promise<void> {
    const [first] = tasks.values();
    if (first === undefined) return;
    this.#busy.add(way);
    const unwanted = new Set<Task<P, R>>();
    const contentOf = (task: Task<P, R>): P[] => {
      const content = task.content();
      if (content === null) unwanted.add(task);
      return content === null ? [] : [content];
    };
    const topics = Array.from(
      Map.groupBy(tasks.values(), ({ key }) => key.topicId),
      ([topicId, ofTopic]) => ({ topicId, partitions: ofTopic.flatMap(contentOf) }),
    );
    const lane = first.tries > 0 ? "late share state" : "share state";
    const results = await this.#send(broker, { groupId: first.key.group, topics, lane });
    this.#busy.delete(way);
    const byName = new Map(
      (results ?? []).flatMap(({ topicId, partitions }) =>
        partitions.map((result) => [nameOf(topicId, result.partition), result] as const),
      ),
    );
    for (const [name, task] of tasks) {
      const result = byName.get(name) ?? null;
      const errorCode = result?.errorCode ?? kafkaErrors.COORDINATOR_NOT_AVAILABLE;
      if (retriable.has(errorCode) && !unwanted.has(task)) {
        // The set only keeps slow partitions apart, and clients choose its keys.
        if (this.#retrying.size >= RETRYING_MAX) this.#retrying.clear();
        this.#retrying.add(keyNameOf(task.key));
        this.#tryLater(task, errorCode);
        continue;
      }
      this.#retrying.delete(keyNameOf(task.key));
      task.settle(result, errorCode);
    }
    this.#flush();
  }

  #tryLater(task: Task<P, R>, errorCode: number): void {
    if (this.#isStopped || this.#ports.clock.monotonic() >= task.endsAtMs) return task.settle(null, errorCode);
    const restMs = backoffMs(++task.tries, BACKOFF);
    this.#ports.deadlines.after(restMs, () => this.#add(task));
  }
}

const nameOf = (topicId: TopicId, partition: number): string => `${topicId} ${partition}`;
const keyNameOf = ({ group, topicId, partition }: ShareKey): string => `${group} ${nameOf(topicId, partition)}`;
