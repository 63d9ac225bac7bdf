import { TidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { deleteRecordsBefore } from "../../client/admin/record-deletion.ts";
import type { End } from "../../client/consumer/start-position.ts";
import { EARLIEST, LATEST } from "../../client/topic-metadata.ts";
import { topicPartitionKey } from "../../client/topic-partition.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { withAdmin } from "../client/with-admin.ts";
import { endOf } from "../consume/selected-range.ts";
import type { EndOptions } from "../consume/selection-options.ts";
import { isConfirmed, isInteractive } from "../client/confirmation.ts";
import { type Output, print, printLine } from "../terminal/table.ts";
import { counted } from "../terminal/units.ts";
import { hasCleanupPolicy, type TargetTopic, targetTopic } from "./target-topic.ts";

interface DeleteOptions extends ClientOptions, EndOptions {
  readonly all?: boolean;
  readonly partition?: number;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly output: Output;
}

interface PartitionDeletion {
  readonly partition: number;
  readonly start: bigint;
  readonly newStart: bigint;
  readonly end: bigint;
}

const badInput = (message: string): TidemarkError => new TidemarkError("BAD_INPUT", message);

/** `tidemark records delete`. It deletes the offsets of its preview, and no record that arrives later. */
export async function deleteRecords(topic: string, options: DeleteOptions): Promise<void> {
  const { output, dryRun = false } = options;
  const until = checkedEnd(options);
  await withAdmin(options, async (admin) => {
    const target = await targetTopic(admin, topic, "DELETE");
    if (hasCleanupPolicy(target, "compact") && !hasCleanupPolicy(target, "delete")) {
      throw badInput(
        `topic ${topic} has cleanup.policy=compact; write tombstones, or set the policy to compact,delete`,
      );
    }
    const plan = await planOf(admin, { topic, partitions: partitionsOf(target, options), until });
    const affected = plan.filter(({ start, newStart }) => newStart > start);
    const count = affected.reduce((sum, { start, newStart }) => sum + Number(newStart - start), 0);
    // Transaction markers and compacted records have offsets too.
    const amount = `${count === 0 ? "no records" : `up to ${counted(count, "record")}`} of topic ${topic}`;
    if (output === "table") print(output, { json: null, rows: rowsOf(plan) });
    let failures = new Map<number, string>();
    if (!dryRun && count > 0) {
      if (!options.yes && !isInteractive(output)) throw badInput(`nothing was deleted; add --yes to delete ${amount}`);
      if (!(await isConfirmed(`Permanently delete ${amount}?`, options, admin))) {
        throw new TidemarkError("REFUSED", "nothing was deleted");
      }
      const offsets = new Map(affected.map(({ partition, newStart }) => [partition, newStart]));
      failures = await admin.call((kafka) => deleteRecordsBefore(kafka, { topic, topicId: target.id, offsets }));
    }
    if (output === "json") print(output, { json: { topic, dryRun, partitions: jsonOf(plan, failures) }, rows: [] });
    else if (failures.size === 0) printLine(`${dryRun ? "would delete" : "deleted"} ${amount}`);
    else for (const [partition, reason] of failures) printLine(`${topic}-${partition}: ${reason}`);
    if (failures.size === 0) return;
    const share = `${affected.length - failures.size} of ${counted(affected.length, "partition")}`;
    const show = shellCommand(["topics", "show"], [topic]);
    throw new TidemarkError("REFUSED", `the deletion is confirmed for ${share}; see \`${show}\``);
  });
}

/** Null for `--all`. */
function checkedEnd(options: DeleteOptions): End | null {
  const nowMs = Date.now();
  const until = endOf(options, nowMs);
  if (until === null && options.all !== true) throw badInput("specify --until-offset, --until-time or --all");
  if (until?.kind === "time" && until.timestampMs > nowMs) {
    throw badInput(
      `--until-time ${options.untilTime} is in the future (the default zone is UTC); --all deletes every record`,
    );
  }
  return until;
}

function partitionsOf({ name, partitionCount }: TargetTopic, { partition, untilOffset }: DeleteOptions): number[] {
  if (partition !== undefined) {
    if (partition < partitionCount) return [partition];
    throw badInput(`topic ${name} has partitions 0 to ${partitionCount - 1}, not ${partition}`);
  }
  if (untilOffset !== undefined && partitionCount > 1) {
    throw badInput(`--until-offset requires --partition, because topic ${name} has ${partitionCount} partitions`);
  }
  return Array.from({ length: partitionCount }, (_, index) => index);
}

async function planOf(
  admin: AdminClient,
  { topic, partitions, until }: { topic: string; partitions: readonly number[]; until: End | null },
): Promise<PartitionDeletion[]> {
  const places = partitions.map((partition) => ({ topic, partition }));
  const starts = await admin.offsetsAt(places, EARLIEST);
  // The ends come first: if the time then has no record, every record below the end is older.
  const ends = await admin.offsetsAt(places, LATEST);
  const atTime = until?.kind === "time" ? await admin.offsetsAt(places, until.timestampMs) : null;
  return places.map((place) => {
    const key = topicPartitionKey(place);
    const [start, end] = [starts.get(key)!, ends.get(key)!];
    if (until?.kind === "offset" && until.offset > end) {
      throw badInput(
        `${topic}-${place.partition} ends at offset ${end}, before ${until.offset}; --all deletes every record`,
      );
    }
    const wanted = until?.kind === "offset" ? until.offset : (atTime ?? ends).get(key)!;
    const limit = wanted < 0n || wanted > end ? end : wanted;
    return { partition: place.partition, start, newStart: limit > start ? limit : start, end };
  });
}

const rowsOf = (plan: readonly PartitionDeletion[]): string[][] => [
  ["PARTITION", "START", "NEW START", "END", "DELETE", "KEEP"],
  ...plan.map(({ partition, start, newStart, end }) =>
    [partition, start, newStart, end, newStart - start, end - newStart].map(String),
  ),
];

const jsonOf = (plan: readonly PartitionDeletion[], failures: ReadonlyMap<number, string>): object[] =>
  plan.map(({ partition, start, newStart, end }) => ({
    partition,
    startOffset: String(start),
    newStartOffset: String(newStart),
    endOffset: String(end),
    error: failures.get(partition) ?? null,
  }));
