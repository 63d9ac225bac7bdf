import { describeRanges } from "#base/offset-ranges.ts";
import { type DamageState, type PartitionDamage, skipArguments } from "#contract/partition-damage.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import type { TopicPartition } from "../../client/topic-partition.ts";
import { shellCommand } from "#base/shell-command.ts";
import { table } from "../terminal/table.ts";

export type DamagedPartition = TopicPartition & PartitionDamage;

/** At most a screenful. The JSON output has all. */
const PARTITIONS_MAX = 50;

const STATES: Readonly<Record<DamageState, string>> = {
  repairing: "repairing",
  waiting: "waiting for a replica with an intact copy",
  noIntactCopy: "no intact copy",
  failed: "failed",
};

/** The options with which another command reaches the same cluster. */
function clusterArguments(options: ClientOptions): string[] {
  const given = {
    "--data": options.isDataNamed === true ? options.data : undefined,
    "--bootstrap": options.bootstrap,
    "--cluster": options.cluster,
    "--kubeconfig": options.kubeconfig,
    "--context": options.context,
    "--command-config": options.commandConfig,
  };
  return Object.entries(given).flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
}

export const skipCommand = (
  damaged: TopicPartition & Pick<PartitionDamage, "noIntactCopy">,
  options: ClientOptions,
): string => shellCommand([...skipArguments(damaged, damaged.noIntactCopy), ...clusterArguments(options)]);

/** A table of the damaged replicas and the commands for lost offsets, after an empty line. Nothing without damage. */
export function damageLines(damaged: readonly DamagedPartition[], options: ClientOptions): string[] {
  if (damaged.length === 0) return [];
  const isLost = ({ noIntactCopy }: DamagedPartition): boolean => noIntactCopy.length > 0;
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
    ...shown
      .filter(isLost)
      .flatMap((one) => [
        "",
        `${one.topic}-${one.partition} has no intact copy of offsets ${describeRanges(one.noIntactCopy)}.`,
        "To skip these records permanently, run:",
        `  ${skipCommand(one, options)}`,
      ]),
  ];
}
