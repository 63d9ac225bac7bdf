import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import type { BrokerRecord, State } from "./state.ts";

const MEBIBYTE = 2 ** 20;
/** Heap of a replica that is written to: 6 kB measured, and over 1 kB more with the longest topic name. */
const REPLICA_BYTES = 8000;
/** Every broker holds the metadata of all partitions and topics. */
const PARTITION_BYTES = 500;
const TOPIC_BYTES = 1000;
/** V8's young generation, which its heap limit includes, and the heap of an idle broker. */
const RESERVED_BYTES = 48 * MEBIBYTE;
/** The part of the remaining heap that replicas and metadata may take. */
const HEAP_SHARE = 0.5;

type Problem = { readonly errorCode: number; readonly errorMessage: string };
/** The replicas of each new partition. */
export type Assignments = readonly (readonly BrokerId[])[];

const AFTER_REJECTION: Problem = {
  errorCode: kafkaErrors.POLICY_VIOLATION,
  errorMessage: "An earlier topic of this request did not fit in a broker's memory.",
};

/** Admits the new partitions of one request while every broker has the memory for them (docs/adr/0039). */
export class PartitionMemory {
  #hasRejected = false;

  /**
   * After one rejection `assign` is not called again: a request could otherwise make the controller assign 100,000
   * partitions for each of its topics.
   */
  admit(state: State, newTopics: number, assign: () => Assignments | Problem): Assignments | Problem {
    if (this.#hasRejected) return AFTER_REJECTION;
    const assignments = assign();
    if ("errorCode" in assignments) return assignments;
    const problem = memoryProblem(state, newTopics, assignments);
    this.#hasRejected = problem !== null;
    return problem ?? assignments;
  }
}

/** What a request adds to the cluster. */
export type Growth = { readonly partitions: number; readonly topics: number };

const metadataBytesOf = (state: State, { partitions, topics }: Growth): number =>
  (state.holdings.partitionCount + partitions) * PARTITION_BYTES + (state.topics.size + topics) * TOPIC_BYTES;

/** The partition limit: how many replicas fit in a broker's heap. Infinite if the broker reports no heap limit. */
export function replicasMaxOf(
  state: State,
  broker: BrokerRecord,
  growth: Growth = { partitions: 0, topics: 0 },
): number {
  const usableBytes = ((broker.heapLimitBytes ?? Infinity) - RESERVED_BYTES) * HEAP_SHARE;
  return Math.floor((usableBytes - metadataBytesOf(state, growth)) / REPLICA_BYTES);
}

/** Names the broker that lacks the most memory. Fenced brokers count: they must be able to start again. */
function memoryProblem(state: State, newTopics: number, assignments: Assignments): Problem | null {
  const added = new Map<BrokerId, number>();
  for (const replicas of assignments) for (const id of replicas) added.set(id, (added.get(id) ?? 0) + 1);
  const partitions = state.holdings.partitionCount + assignments.length;
  const metadataBytes = metadataBytesOf(state, { partitions: assignments.length, topics: newTopics });
  let problem: Problem | null = null;
  let mostLackingBytes = 0;
  for (const { id, heapLimitBytes } of state.brokers.values()) {
    if (heapLimitBytes === undefined) continue;
    const replicas = (state.holdings.replicas.get(id) ?? 0) + (added.get(id) ?? 0);
    const neededBytes = RESERVED_BYTES + (replicas * REPLICA_BYTES + metadataBytes) / HEAP_SHARE;
    if (neededBytes - heapLimitBytes <= mostLackingBytes) continue;
    mostLackingBytes = neededBytes - heapLimitBytes;
    const errorMessage =
      `Broker ${id} would need a heap of ${Math.ceil(neededBytes / MEBIBYTE)} MiB for ${replicas} replicas and the ` +
      `metadata of ${partitions} partitions, and has ${Math.floor(heapLimitBytes / MEBIBYTE)} MiB. Give the brokers ` +
      "more memory (the heap is half of a pod's limit), spread the replicas over more brokers, or delete topics.";
    problem = { errorCode: kafkaErrors.POLICY_VIOLATION, errorMessage };
  }
  return problem;
}
