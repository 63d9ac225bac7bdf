import { describeRanges } from "#base/offset-ranges.ts";
import type { DamageState, PartitionDamage } from "#contract/partition-damage.ts";
import { describeSkip, SKIP_BLOCKED, type SkipAdvice, skipCommand } from "#contract/skip-advice.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import type { TopicPartition } from "../../client/topic-partition.ts";
import { clusterArguments } from "../client/cluster-arguments.ts";
import { table } from "../terminal/table.ts";

export type DamagedPartition = TopicPartition & PartitionDamage & SkipAdvice;

/** At most a screenful. The JSON output has all. */
const PARTITIONS_MAX = 50;

const STATES: Readonly<Record<DamageState, string>> = {
  repairing: "repairing",
  waiting: "waiting for a replica with an intact copy",
  noIntactCopy: "no intact copy",
  failed: "failed",
};

function lossLines(one: DamagedPartition, options: ClientOptions): string[] {
  const canSkip = one.skippable.length > 0;
  const where = one.absentBrokers.length > 0 ? " on a running broker" : "";
  const offsets = describeRanges(canSkip ? one.skippable : one.noIntactCopy);
  const advice = canSkip
    ? [`${describeSkip(one)}:`, `  ${skipCommand(one, clusterArguments(options))}`]
    : [SKIP_BLOCKED];
  return ["", `${one.topic}-${one.partition} has no intact copy of offsets ${offsets}${where}.`, ...advice];
}

/** A table of the damaged replicas and the commands for lost offsets, after an empty line. Nothing without damage. */
export function damageLines(damaged: readonly DamagedPartition[], options: ClientOptions): string[] {
  if (damaged.length === 0) return [];
  const isLost = ({ noIntactCopy, skippable }: DamagedPartition): boolean => noIntactCopy.length + skippable.length > 0;
  const shown = damaged.toSorted((a, b) => Number(isLost(b)) - Number(isLost(a))).slice(0, PARTITIONS_MAX);
  const rows = shown.flatMap(({ topic, partition, replicas }) =>
    replicas.map(({ broker, state, ranges }) => [
      `${topic}-${partition}`,
      String(broker),
      describeRanges(ranges) || "-",
      STATES[state],
    ]),
  );
  const omitted = damaged.length - shown.length;
  return [
    "",
    ...table([["DAMAGED", "BROKER", "OFFSETS", "STATE"], ...rows]),
    ...(omitted === 0 ? [] : [`and ${omitted} more partitions; --json lists all`]),
    ...shown.filter(isLost).flatMap((one) => lossLines(one, options)),
  ];
}
