import { once } from "node:events";
import { TidemarkError } from "#base/errors.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { judgedRecords, type Verdict } from "../../client/admin/set-aside-export.ts";
import {
  batchesOfCopy,
  releaseCopy,
  type SetAsideCopy,
  setAsideCopies,
  survivingEnd,
} from "../../client/admin/set-aside-requests.ts";
import { SkippedOffsets } from "../../client/admin/skipped-offsets.ts";
import { jsonLine } from "../../client/consumer/json-line.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { withAdmin } from "../client/with-admin.ts";
import { endWithReader, warn } from "../terminal/exit.ts";
import { type Output, print } from "../terminal/table.ts";
import { bytesText } from "../terminal/units.ts";

interface Selection extends ClientOptions {
  readonly partition?: number;
  readonly id: readonly string[];
}

interface ExportOptions extends Selection {
  readonly includeUndecided?: boolean;
  readonly includePresent?: boolean;
}

const HEADINGS = ["ID", "PARTITION", "BROKER", "OFFSETS", "SIZE", "REASON", "SET ASIDE", "EXPIRES"];

const offsetsText = ({ from, to }: { from: number; to: number }): string => (to < 0 ? "unknown" : `${from}-${to - 1}`);

/** `toJSON` returns null beyond the range of dates. */
const timeText = (atMs: number): string => (atMs < 0 ? null : new Date(atMs).toJSON())?.replace(/\.\d+/, "") ?? "never";

function jsonOf(copy: SetAsideCopy): Record<string, unknown> {
  const { id, topic, partition, from, sizeBytes, reason, atMs } = copy;
  const [to, expiresAtMs] = [copy.to, copy.expiresAtMs].map((value) => (value < 0 ? null : value));
  return { id, topic, partition, broker: copy.broker.nodeId, from, to, sizeBytes, reason, atMs, expiresAtMs };
}

/** `tidemark set-aside list`. */
export async function listCopies(topic: string | null, options: ClientOptions & { output: Output }): Promise<void> {
  const copies = await withAdmin(options, (client) => copiesOf(client, topic));
  const rows = copies.map((copy) => [
    copy.id,
    `${copy.topic}-${copy.partition}`,
    String(copy.broker.nodeId),
    offsetsText(copy),
    bytesText(copy.sizeBytes),
    copy.reason,
    timeText(copy.atMs),
    timeText(copy.expiresAtMs),
  ]);
  print(options.output, {
    json: copies.map(jsonOf),
    rows: rows.length === 0 ? [["no running broker has set-aside records"]] : [HEADINGS, ...rows],
  });
}

/** `tidemark set-aside export`: records go to standard output, and the totals to standard error. */
export async function exportCopies(topic: string, options: ExportOptions): Promise<void> {
  endWithReader();
  const counts: Record<Verdict, number> = { committed: 0, aborted: 0, undecided: 0, present: 0 };
  let isDamaged = false;
  await withAdmin(options, async (client) => {
    const copies = (await selected(client, topic, options)).map((copy) => ({
      ...copy,
      batches: () => batchesOfCopy(client, copy),
    }));
    for (const [partition, ofPartition] of Map.groupBy(copies, (copy) => copy.partition)) {
      const skipped = new SkippedOffsets(client, { topic, partition });
      const chunks = judgedRecords(ofPartition, {
        survivingEnd: async (epoch) =>
          options.includePresent === true ? 0 : await survivingEnd(client, { topic, partition }, epoch),
        isSkipped: (offset, batch) => skipped.has(offset, batch),
        onUnreadable: ({ id }, range) => {
          isDamaged = true;
          warn(`${topic}-${partition}: offsets ${offsetsText(range)} of copy ${id} are damaged`);
        },
      });
      for await (const chunk of chunks) {
        const verdict =
          chunk.verdict === "undecided" && options.includeUndecided === true ? "committed" : chunk.verdict;
        counts[verdict] += chunk.records.length;
        if (verdict !== "committed") continue;
        const lines = chunk.records.map((record) => `${jsonLine(record, { key: "utf8", value: "utf8" })}\n`);
        if (!process.stdout.write(lines.join(""))) await once(process.stdout, "drain");
      }
    }
  });
  await new Promise((resolve) => process.stdout.write("", resolve));
  warn(totalsText(counts));
  if (isDamaged)
    throw new TidemarkError("LOG_CORRUPT", "the export has every intact record, but may lack the damaged offsets");
}

const totalsText = ({ committed, aborted, undecided, present }: Record<Verdict, number>): string =>
  [
    `exported ${committed} ${committed === 1 ? "record" : "records"}`,
    ...(aborted === 0 ? [] : [`omitted ${aborted} of aborted transactions`]),
    ...(undecided === 0 ? [] : [`omitted ${undecided} of transactions with an unknown outcome (--include-undecided)`]),
    ...(present === 0 ? [] : [`omitted ${present} that the topic has not lost (--include-present)`]),
  ].join("; ");

/** `tidemark set-aside release`. */
export async function releaseCopies(
  topic: string,
  options: Selection & { output: Output; all?: boolean },
): Promise<void> {
  const hasIds = options.id.length > 0;
  if (hasIds === (options.all === true)) {
    throw new TidemarkError("BAD_INPUT", "release deletes records permanently; select them with either --id or --all");
  }
  await withAdmin(options, async (client) => {
    const copies = await selected(client, topic, options);
    for (const copy of copies) await releaseCopy(client, copy);
    const rows = copies.map(({ partition, id, broker }) => [
      `${topic}-${partition}: released copy ${id} on broker ${broker.nodeId}`,
    ]);
    print(options.output, { json: copies.map(jsonOf), rows });
  });
}

async function copiesOf(client: AdminClient, topic: string | null): Promise<SetAsideCopy[]> {
  const copies = await setAsideCopies(client, topic);
  // Fails for a topic that does not exist, or that the user may not describe.
  if (copies.length === 0 && topic !== null) await client.partitionCount(topic);
  return copies;
}

async function selected(
  client: AdminClient,
  topic: string,
  { partition, id: ids }: Selection,
): Promise<SetAsideCopy[]> {
  const copies = (await copiesOf(client, topic)).filter(
    (copy) => copy.partition === (partition ?? copy.partition) && (ids.length === 0 || ids.includes(copy.id)),
  );
  const unknown = ids.find((id) => !copies.some((copy) => copy.id === id));
  if (unknown === undefined && copies.length > 0) return copies;
  const what = unknown === undefined ? "set-aside records" : `copy ${unknown}`;
  const name = partition === undefined ? topic : `${topic}-${partition}`;
  throw new TidemarkError("BAD_INPUT", `no running broker has ${what} of ${name}; see \`tidemark set-aside list\``);
}
