import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import { Semaphore } from "#base/semaphore.ts";
import { mapInSteps } from "#base/time-slices.ts";
import type { AdminResponse } from "#contract/admin-calls.ts";
import type { BrokerShare, MoveSelection } from "#contract/move-preview.ts";
import { type BalancePlan, type BrokerTotals, planBalance } from "#planner/balance.ts";
import type { ClusterModel, PlacementBlock, PlannerBroker, Planning } from "#planner/model.ts";
import type { RowPartition } from "../machine/planner-model.ts";
import { isMovable } from "../machine/relocations.ts";
import { isAlive, type State } from "../machine/state.ts";
import type { MovePlanner } from "../moves/move-planner.ts";

/** A preview holds a model of the whole cluster, so only one is computed at a time, and few wait. */
const PREVIEWS_MAX = 8;

const BLOCKS: Readonly<Record<PlacementBlock, string>> = {
  NoSpareBroker: "more than the number of available brokers",
  NoSpareNode: "more than the number of available nodes",
  NoDiskSpace: "and too few brokers have the disk space for one",
  PartitionLimit: "and too few brokers are below their partition limit",
};

const invalid = (errorMessage: string): AdminResponse => ({
  kind: "failed",
  errorCode: kafkaErrors.INVALID_REQUEST,
  errorMessage,
});

/** Computes the plan of a rebalance for `tidemark reassign plan`, and starts no move. */
export class Previews {
  readonly #planner: MovePlanner;
  readonly #semaphore = new Semaphore(1);
  #count = 0;

  constructor(planner: MovePlanner) {
    this.#planner = planner;
  }

  /** Always resolves. */
  async plan(selection: MoveSelection): Promise<AdminResponse> {
    if (this.#count >= PREVIEWS_MAX) {
      const errorMessage = "the controller is computing too many plans; retry the request";
      return { kind: "failed", errorCode: kafkaErrors.THROTTLING_QUOTA_EXCEEDED, errorMessage };
    }
    this.#count++;
    const response = await this.#semaphore.pass(() =>
      this.#planner.balance("preview", (model, state) => preview(state, model, selection)),
    );
    this.#count--;
    const errorMessage = "the controller cannot compute the plan; see the controller's log";
    return response ?? { kind: "failed", errorCode: kafkaErrors.UNKNOWN_SERVER_ERROR, errorMessage };
  }
}

function problemOf(state: State, { topics, brokers, removedBrokers }: MoveSelection): string | null {
  const topic = topics?.find((name) => !state.topicIds.has(name));
  if (topic !== undefined) return `topic ${JSON.stringify(topic.slice(0, 249))} does not exist`;
  const ids = [...state.brokers.keys()].sort((a, b) => a - b);
  const down = brokers?.find((id) => !isAlive(state, id as BrokerId));
  if (down !== undefined) return `broker ${down} is not up; live brokers: ${ids.filter((id) => isAlive(state, id))}`;
  const unknown = removedBrokers.find((id) => !state.brokers.has(id as BrokerId));
  return unknown === undefined ? null : `broker ${unknown} does not exist; brokers: ${ids}`;
}

function* preview(state: State, model: ClusterModel<RowPartition>, selection: MoveSelection): Planning<AdminResponse> {
  const problem = problemOf(state, selection);
  if (problem !== null) return invalid(problem);
  const [allowed, removed] = [new Set(selection.brokers ?? state.brokers.keys()), new Set(selection.removedBrokers)];
  const brokers = model.brokers.map(
    (one): PlannerBroker => (allowed.has(one.id) && !removed.has(one.id) ? one : { ...one, state: "draining" }),
  );
  if (!brokers.some((one) => one.state === "available")) return invalid("no broker is left to put replicas on");
  const draining = new Set(brokers.filter((one) => one.state === "draining").map(({ id }) => id));
  const topics = selection.topics && new Set(selection.topics);
  // An excluded topic moves if the request names it, or drains its broker.
  const isImmovable = (one: RowPartition): boolean => {
    if (topics?.has(one.topic) === false) return true;
    if (one.replicas.some((id) => draining.has(id))) return false;
    return topics === null ? one.isImmovable === true : !isMovable(state, one.row);
  };
  const partitions = yield* mapInSteps(model.partitions, (one) => ({ ...one, isImmovable: isImmovable(one) }));
  const plan = yield* planBalance({ ...model, brokers, partitions });
  const [blocked] = plan.blocked;
  if (blocked === undefined)
    return yield* responseOf(plan, { hasLoad: partitions.some((one) => one.load !== undefined) });
  const { topic, partition, replicas } = blocked.partition;
  return invalid(`${topic}-${partition} has ${replicas.length} replicas, ${BLOCKS[blocked.reason]}`);
}

function* responseOf(plan: BalancePlan, { hasLoad }: { hasLoad: boolean }): Planning<AdminResponse> {
  const moves = yield* mapInSteps(plan.moves, ({ partition: { topic, partition, replicas }, target, copyBytes }) => ({
    topic,
    partition,
    from: replicas,
    to: target,
    copyBytes,
  }));
  const isKnown = moves.every((move) => move.copyBytes !== null);
  const copyBytes = isKnown ? moves.reduce((sum, move) => sum + move.copyBytes!, 0) : null;
  const known = (amount: number): number | null => (hasLoad ? Math.max(0, Math.round(amount)) : null);
  const shareOf = ({ replicas, leaders, sizeBytes, bytesPerSecond }: BrokerTotals): BrokerShare => ({
    replicas,
    leaders,
    sizeBytes: known(sizeBytes),
    bytesPerSecond: known(bytesPerSecond),
  });
  const brokers = plan.before
    .map((before, at) => ({ broker: before.broker, before: shareOf(before), after: shareOf(plan.after[at]!) }))
    .sort((a, b) => a.broker - b.broker);
  return { kind: "planReassignments", moves, copyBytes, brokers };
}
