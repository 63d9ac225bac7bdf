import { partitionKey } from "#base/ids.ts";
import type { BalancingStatus } from "#contract/balancing.ts";
import { planBalance } from "#planner/balance.ts";
import type { ClusterModel, Planning } from "#planner/model.ts";
import { mapInSteps } from "#base/time-slices.ts";
import { moveOf, type PlannedMove } from "../machine/planned-moves.ts";
import type { RowPartition } from "../machine/planner-model.ts";

type Model = ClusterModel<RowPartition>;

/** The next plan of continuous balancing. */
export interface Proposal {
  readonly scope: "disks" | "leaders" | "all";
  /** Empty if no plan reaches the minimum gain. */
  readonly moves: readonly PlannedMove[];
  readonly gainPercent: number;
  readonly hotPartitions: BalancingStatus["hotPartitions"];
}

/** Moves replicas off disks above 80 %, whatever the gain. */
export const relieve = (model: Model): Planning<Proposal> => proposalOf(model, "disks", 0);

/** Leadership comes before replicas, because it copies nothing. */
export function* propose(model: Model, minGainPercent: number): Planning<Proposal> {
  const proposal = yield* proposalOf(model, "leaders", minGainPercent);
  return proposal.moves.length > 0 ? proposal : yield* proposalOf(model, "all", minGainPercent);
}

/**
 * Plans again with the next window's load, moving only the partitions of an earlier proposal. A planner finds some gain
 * in any noise, but rarely twice in the same partitions.
 */
export function* confirm(model: Model, earlier: Proposal, minGainPercent: number): Planning<Proposal> {
  const proposed = new Set<string>();
  yield* mapInSteps(earlier.moves, ({ partition }) => proposed.add(partitionKey(partition)));
  const partitions = yield* mapInSteps(model.partitions, (one) =>
    proposed.has(partitionKey(one.row)) ? one : { ...one, isImmovable: true },
  );
  return yield* proposalOf({ ...model, partitions }, earlier.scope, minGainPercent);
}

function* proposalOf(model: Model, scope: Proposal["scope"], minGainPercent: number): Planning<Proposal> {
  const plan = yield* planBalance(model, { scope });
  const { gainPercent } = plan;
  const isWorthwhile = scope === "disks" || (gainPercent > 0 && gainPercent >= minGainPercent);
  const cause = scope === "disks" ? "diskUsage" : "load";
  const moves = yield* mapInSteps(isWorthwhile ? plan.moves : [], (one) =>
    moveOf(one.partition.row, one.target, cause),
  );
  const hotPartitions = plan.hotPartitions.map(({ topic, partition, row }) => ({
    topic,
    partition,
    broker: row.leader,
  }));
  return { scope, moves, gainPercent, hotPartitions };
}
