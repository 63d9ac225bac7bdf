import { shellCommand } from "../base/shell-command.ts";
import type { BrokerId } from "../base/ids.ts";
import { describeRanges, type OffsetRanges } from "../base/offset-ranges.ts";
import { hasFailed, unreadableRanges } from "./partition-damage.ts";
import { copyHolders } from "./replica-standing.ts";
import type { PartitionRow } from "./rows.ts";

/* The `skip-damaged` command that status and conditions print. The controller must accept it in the same state. */

export interface SkipAdvice {
  /** The offsets that no running replica can read. Empty if the controller would reject a skip. */
  readonly skippable: OffsetRanges;
  /** The brokers that are down and have a copy. A skip must declare their copies lost. */
  readonly absentBrokers: readonly number[];
}

export function skipAdviceOf(row: PartitionRow, isUp: (broker: BrokerId) => boolean): SkipAdvice {
  const holders = copyHolders(row);
  const absentBrokers = holders.filter((broker) => !isUp(broker));
  const replicas = row.replicas.filter((broker) => holders.includes(broker) && isUp(broker));
  const isBlocked = (row.leader < 0 && absentBrokers.length > 0) || replicas.some((broker) => hasFailed(row, broker));
  return { skippable: isBlocked ? [] : unreadableRanges({ ...row, replicas }), absentBrokers };
}

export const SKIP_BLOCKED = "The records can be skipped once the partition has a leader and no failed replica.";

/** The text that precedes the command. */
export const describeSkip = ({ absentBrokers }: SkipAdvice): string =>
  absentBrokers.length === 0
    ? "To skip these records permanently, run"
    : `Start broker ${absentBrokers.join(", ")}, which may have an intact copy. Only if it will not return, declare ` +
      "its copy lost and skip these records permanently with";

/** The value of `--offsets`: "10-19,25". */
export const offsetsArgument = (ranges: OffsetRanges): string => describeRanges(ranges).replaceAll(" ", "");

export const declareLostArguments = (brokers: readonly number[]): string[] =>
  brokers.length === 0 ? [] : ["--declare-lost", brokers.join(",")];

/** `cluster` are the options that select the cluster. */
export function skipCommand(
  skip: SkipAdvice & { topic: string; partition: number },
  cluster: readonly string[],
): string {
  const rest = ["--offsets", offsetsArgument(skip.skippable), ...declareLostArguments(skip.absentBrokers), ...cluster];
  return shellCommand(["topics", "skip-damaged", "--partition", String(skip.partition), ...rest], [skip.topic]);
}
