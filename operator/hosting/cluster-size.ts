import type { AdminRequest } from "#contract/admin-calls.ts";
import type { ControllerView } from "../../controller/view.ts";

/** Partitions, users and ACLs of a cluster in the shared thread. The chart's `tidemark.neededMebibytes` has it too. */
export const SHARED_ROWS_MAX = 2000;
/** Every commit is sent to each broker. */
const SHARED_BROKERS_MAX = 32;
/** Shards and journal that the shared thread reads before it takes the cluster for a large one. */
export const SHARED_STORE_BYTES_MAX = 1536 * 1024;
/** One message of a broker, which passes on whatever a client asks for. */
export const SHARED_LINE_BYTES_MAX = 4 * 1024 * 1024;

export const isLarge = ({ rows, brokers }: { rows: number; brokers: number }): boolean =>
  rows > SHARED_ROWS_MAX || brokers > SHARED_BROKERS_MAX;

const sumOf = (counts: readonly number[]): number => counts.reduce((sum, count) => sum + Math.max(0, count), 0);

/** Rows that a request would add. One request can ask for a hundred thousand partitions. */
export function rowsAddedBy(request: AdminRequest, view: ControllerView): number {
  if (request.kind === "createAcls") return request.acls.length;
  if (request.kind === "createPartitions") {
    return sumOf(
      request.topics.map(({ name, totalCount }) => totalCount - (view.topicNamed(name)?.partitionCount ?? totalCount)),
    );
  }
  if (request.kind !== "createTopics") return 0;
  const usual = view.defaultPartitionCount();
  const made = request.topics.filter(({ name }) => view.topicNamed(name) === null);
  return sumOf(made.map((one) => one.assignments?.length ?? (one.partitionCount < 0 ? usual : one.partitionCount)));
}
