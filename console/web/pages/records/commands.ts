/* The shell commands that do what the dialogs do. `options` select the cluster. */
import { shellCommand } from "#base/shell-command.ts";
import type { InputOf } from "../../../api/api.ts";
import { boundaryMsOf, type PartitionerName } from "../../../api/records.ts";
import { extentOf, type View } from "./view.ts";

/** Commands read years of four digits. */
const TIME_MS_MAX = Date.UTC(9999, 11, 31);

const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

const produceJson = (topic: string, options: readonly string[]): string =>
  shellCommand(["produce", "--format", "json", ...options], [topic]);

export function produceCommand(record: InputOf<"records.produce">, options: readonly string[]): string {
  const fields: Record<string, unknown> = {};
  const members: string[] = [];
  const flags: string[] = [];
  for (const part of ["key", "value"] as const) {
    const typed = record[part];
    if (typed === null) continue;
    if (typed.encoding === "schema") {
      // Parsing the JSON would round its numbers.
      members.push(`"${part}":${typed.text.replace(/[\r\n]\s*/g, " ")}`);
      flags.push(`--${part}-schema`, typed.schema);
      if (typed.message !== null) flags.push(`--${part}-message`, typed.message);
      continue;
    }
    fields[part] = typed.encoding === "utf8" ? typed.text : typed.text.replace(/\s/g, "");
    if (typed.encoding !== "utf8") flags.push(`--${part}-encoding`, typed.encoding);
  }
  const headers = [...Map.groupBy(record.headers, ({ name }) => name)].map(([name, same]) => [
    name,
    same.length === 1 ? same[0]!.value : same.map(({ value }) => value),
  ]);
  if (headers.length > 0) fields["headers"] = Object.fromEntries(headers);
  if (record.partition !== null) fields["partition"] = record.partition;
  else if (record.partitioner === "librdkafka") flags.push("--partitioner", record.partitioner);
  members.push(...Object.entries(fields).map(([name, value]) => `"${name}":${JSON.stringify(value)}`));
  const line = `{${members.join(",")}}`;
  return `printf '%s\\n' ${quoted(line)} | ${produceJson(record.topic, [...flags, ...options])}`;
}

export function resendCommand({ from, to }: InputOf<"records.resend">, options: readonly string[]): string {
  const place = ["--partition", String(from.partition), "--offset", String(from.offset), "--max", "1"];
  const partitioner = to.partitioner === undefined ? [] : ["--partitioner", to.partitioner];
  const keepsPartition = to.partition === null && (to.topic === from.topic || to.partitioner === "same");
  const partition = to.partition === null ? partitioner : ["--partition", String(to.partition)];
  return [
    shellCommand(["consume", ...place, "--uncommitted", "--format", "json", ...options], [from.topic]),
    keepsPartition ? "jq -c 'del(.timestampMs)'" : "jq -c 'del(.partition, .timestampMs)'",
    produceJson(to.topic, [...partition, ...options]),
  ].join(" | ");
}

function rangeOptions(view: View): string[] {
  const extent = extentOf(view);
  if (extent.kind === "offset") return ["--offset", String(extent.offset)];
  if (!("timestampMs" in extent)) return [];
  const time = new Date(Math.min(TIME_MS_MAX, boundaryMsOf(extent))).toISOString();
  return [extent.kind === "since" ? "--from-time" : "--until-time", time];
}

/** Null if `tidemark consume` cannot select the same records. */
export function exportCommand(view: View, options: readonly string[]): string | null {
  const { query } = view;
  const { topic, partitions, filter } = query;
  if ((partitions?.length ?? 0) > 1) return null;
  const selection = [
    ...(partitions === null ? [] : ["--partition", String(partitions[0])]),
    ...rangeOptions(view),
    ...(filter === null ? [] : [filter.kind === "cel" ? "--filter" : "--search", filter.source]),
    ...(query.isCommittedOnly ? [] : ["--uncommitted"]),
  ];
  const consume = shellCommand(["consume", ...selection, "--format", "json", ...options], [topic]);
  return `${consume} > ${quoted(exportName(topic))}`;
}

export const exportName = (topic: string): string => `${topic}.jsonl`;

export const importCommand = (topic: string, partitioner: PartitionerName, options: readonly string[]): string =>
  shellCommand(["produce", "--format", "json", "--partitioner", partitioner, ...options], ["TOPIC", exportName(topic)]);
