/* The texts of an offset reset: partition lists, the summary of a preview, and the equivalent commands. */
import { shellCommand } from "#base/shell-command.ts";
import { counted } from "./format.ts";
import {
  type GroupType,
  type OffsetChange,
  type OffsetTarget,
  type Place,
  type PreviewedChange,
  RESET_PARTITIONS_MAX,
  type TopicSelection,
} from "./groups.ts";
import { type CommandTarget, kafkaCommand } from "./kafka-command.ts";
import { aboutRecords } from "./lag-explanation.ts";

/** Reads "0-3, 7". Null for an empty text, which selects all partitions; undefined if it is not such a list. */
export function partitionsIn(text: string): number[] | null | undefined {
  if (text.trim() === "") return null;
  const partitions = new Set<number>();
  for (const part of text.split(",")) {
    const [, first, last = first] = /^\s*(\d{1,9})\s*(?:[-–]\s*(\d{1,9})\s*)?$/.exec(part) ?? [];
    const [from, to] = [Number(first), Number(last)];
    if (!(from <= to) || partitions.size + to - from >= RESET_PARTITIONS_MAX) return undefined;
    for (let partition = from; partition <= to; partition++) partitions.add(partition);
  }
  return [...partitions].sort((a, b) => a - b);
}

/** "The group repeats about 12,400 records." */
export function previewSummary(changes: readonly PreviewedChange[]): string {
  if (changes.every(({ from, to }) => from === to)) return "The group is already at these offsets.";
  const sum = (of: (change: PreviewedChange) => number): number => changes.reduce((all, one) => all + of(one), 0);
  const repeated = sum(({ skippedRecords }) => Math.max(0, -(skippedRecords ?? 0)));
  const skipped = sum(({ skippedRecords }) => Math.max(0, skippedRecords ?? 0));
  const added = sum(({ from }) => Number(from === null));
  const effects = [
    ...(repeated > 0 ? [`repeats ${aboutRecords(repeated)}`] : []),
    ...(skipped > 0 ? [`skips ${aboutRecords(skipped)}`] : []),
    ...(added > 0 ? [`gets its first offset in ${counted(added, "partition")}`] : []),
  ];
  return `The group ${effects.join(" and ") || "neither repeats nor skips a record"}.`;
}

/** A `tidemark` command whose argument is a group id or transactional id, which may look like an option. */
export function commandOn(
  [noun, verb, ...options]: readonly [string, string, ...string[]],
  { id, commandOptions }: { readonly id: string; readonly commandOptions: readonly string[] },
): string {
  return shellCommand([noun, verb, ...options, ...commandOptions], [id]);
}

function targetText(target: OffsetTarget): string {
  if (target.kind === "time") return new Date(target.timestampMs).toISOString();
  if (target.kind === "offset") return target.offset;
  return target.kind === "shift" ? `${target.by.startsWith("-") ? "" : "+"}${target.by}` : target.kind;
}

type Group = Parameters<typeof commandOn>[1];
type ChangedGroup = Group & CommandTarget & { readonly type: GroupType };

const resetCommand = (group: Group, one: { topic: string; partition: number | null; to: string }): string => {
  const partition = one.partition === null ? [] : [`--partition=${one.partition}`];
  return commandOn(["groups", "reset", `--topic=${one.topic}`, ...partition, `--to=${one.to}`], group);
};

/** One line for each topic, or for each selected partition. */
export const resetCommands = (group: Group, topics: readonly TopicSelection[], target: OffsetTarget): string[] =>
  topics.flatMap(({ topic, partitions }) =>
    (partitions ?? [null]).map((partition) => resetCommand(group, { topic, partition, to: targetText(target) })),
  );

/** `tidemark` has no command that deletes offsets. A share group loses those of a whole topic. */
function deleteCommand({ id, type, ...target }: ChangedGroup, { topic, partition }: Place): string {
  const [tool, place] = type === "share" ? ["share", topic] : ["consumer", `${topic}:${partition}`];
  const options = ["--delete-offsets", `--group=${id}`, `--topic=${place}`];
  return kafkaCommand(`kafka-${tool}-groups.sh`, options, target);
}

export function changeCommands(group: ChangedGroup, changes: readonly OffsetChange[]): string[] {
  const lines = changes.map(({ topic, partition, to }) =>
    to === null ? deleteCommand(group, { topic, partition }) : resetCommand(group, { topic, partition, to }),
  );
  return [...new Set(lines)];
}
