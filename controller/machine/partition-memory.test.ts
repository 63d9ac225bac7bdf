import { expect, test } from "@jest/globals";
import { brokerId, topicId } from "#base/ids.ts";
import type { NewTopic } from "#contract/admin-calls.ts";
import { apply } from "./apply.ts";
import { decide } from "./decide.ts";
import type { Event } from "./events.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, type State, stateOf } from "./state.ts";
import { registrationOf } from "./testing/registration.ts";

const MEBIBYTE = 2 ** 20;
const DEFAULT_POD = 280 * MEBIBYTE;
const FITS = { errorCode: 0 };
const REJECTED = { errorCode: 44 };

class Cluster {
  state: State = stateOf(EMPTY_STORED_STATE, FIRST_VERSION, {});
  #topics = 0;

  constructor(...heaps: (number | undefined)[]) {
    for (const [id, heap] of heaps.entries()) this.register(id, heap);
  }

  register(id: number, heapLimitBytes: number | undefined): void {
    this.#run({ kind: "brokerRegistered", registration: registrationOf(id, { heapLimitBytes }) });
  }

  create(...asked: Partial<NewTopic>[]): unknown {
    const topicIds = asked.map(() => topicId(`${++this.#topics}`.padStart(32, "0")));
    const defaults = { partitionCount: 1, replicationFactor: 1, assignments: null, config: {} };
    const topics = asked.map((topic, at) => ({ name: topicIds[at]!, ...defaults, ...topic }));
    const request = { kind: "createTopics", topics, validateOnly: false } as const;
    return this.#run({ kind: "topicsCreateRequested", request, topicIds, start: 0 });
  }

  grow(name: string, totalCount: number): unknown {
    const topics = [{ name, totalCount, assignments: null }];
    const request = { kind: "createPartitions", topics, validateOnly: false } as const;
    return this.#run({ kind: "partitionsCreateRequested", request, start: 0 });
  }

  #run(event: Event): unknown {
    const { commits, answer } = decide(this.state, event);
    for (const changes of commits) this.state = apply(this.state, changes, FIRST_VERSION);
    return answer?.kind === "admin" && "topics" in answer.response ? answer.response.topics : null;
  }
}

test("a default pod admits 10,000 partitions, and rejects 20,000 with the memory that they need", () => {
  const cluster = new Cluster(DEFAULT_POD);
  expect(cluster.create({ name: "a", partitionCount: 10_000 })).toMatchObject([FITS]);
  const errorMessage = expect.stringMatching(/^Broker 0 would need a heap of 373 MiB for 20000 replicas.* 280 MiB/);
  expect(cluster.create({ partitionCount: 10_000 })).toMatchObject([{ ...REJECTED, errorMessage }]);
  expect(cluster.grow("a", 20_000)).toMatchObject([{ ...REJECTED, errorMessage }]);
  expect(cluster.state.holdings.partitionCount).toBe(10_000);
});

test("the topics of one request add up, and only internal topics follow a rejected one", () => {
  const half = { partitionCount: 8000 };
  const answers = new Cluster(DEFAULT_POD).create(half, half, {}, { name: "__consumer_offsets", ...half });
  expect(answers).toMatchObject([FITS, REJECTED, REJECTED, FITS]);
});

test("a broker without replicas needs memory for the metadata", () => {
  const assignments = Array.from({ length: 3000 }, () => [brokerId(0)]);
  const errorMessage = expect.stringMatching(/^Broker 1 .* 0 replicas/);
  expect(new Cluster(DEFAULT_POD, 50 * MEBIBYTE).create({ assignments })).toMatchObject([{ errorMessage }]);
});

test("a broker sets no limit until it states its heap, and then registers although it is over the limit", () => {
  const cluster = new Cluster(undefined);
  expect(cluster.create({ partitionCount: 20_000 })).toMatchObject([FITS]);
  cluster.register(0, DEFAULT_POD);
  expect(cluster.create({})).toMatchObject([REJECTED]);
});
