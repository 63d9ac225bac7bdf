import { TidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import { withAdmin } from "../client/with-admin.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { endWithReader } from "../terminal/exit.ts";
import { type Output, print, printLine } from "../terminal/table.ts";
import { spanText } from "../terminal/units.ts";
import { type OpenTransaction, ownerOf } from "../../client/admin/hanging-transactions.ts";
import {
  isOpen,
  offlineCoordinators,
  TransactionAdmin,
  type TransactionView,
} from "../../client/admin/transaction-admin.ts";

interface TransactionOptions extends ClientOptions {
  readonly output: Output;
}

interface AbortOptions extends TransactionOptions {
  readonly topic?: string;
  readonly partition?: number;
}

const ageOf = (sinceMs: number | null): string =>
  sinceMs === null ? "-" : spanText(Math.max(0, Date.now() - sinceMs) / 1000);

/** Producer ids are strings: they may exceed what JSON readers keep exact. */
const jsonOf = ({ producerId, startMs, partitions: _, ...others }: TransactionView) => ({
  ...others,
  producerId: String(producerId),
  startedAtMs: startMs,
});

const withTransactionAdmin = <T>(options: ClientOptions, use: (admin: TransactionAdmin) => Promise<T>): Promise<T> =>
  withAdmin(options, (client) => use(new TransactionAdmin(client)));

/** `tidemark transactions list`: every transactional id, with the state of its transaction. */
export async function listTransactions(options: TransactionOptions & { readonly open?: boolean }): Promise<void> {
  endWithReader();
  const { found: all, offlineCount } = await withTransactionAdmin(options, (admin) => admin.listAvailable());
  const shown = options.open === true ? all.filter(isOpen) : all;
  const rows = shown.map((one) => {
    const age = isOpen(one) ? ageOf(one.startMs) : "-";
    return [one.transactionalId, one.state, age, String(one.producerId), String(one.coordinator)];
  });
  print(options.output, {
    json: shown.map(jsonOf),
    rows: [["ID", "STATE", "OPEN FOR", "PRODUCER", "COORDINATOR"], ...rows],
  });
  if (offlineCount > 0) throw offlineCoordinators(offlineCount);
}

/** `tidemark transactions show`: the transaction of one id, with its partitions. */
export async function showTransaction(id: string, options: TransactionOptions): Promise<void> {
  endWithReader();
  const one = await withTransactionAdmin(options, (admin) => admin.find(id));
  if (options.output === "table") {
    const age = isOpen(one) ? `, open for ${ageOf(one.startMs)} of at most ${spanText(one.timeoutMs / 1000)}` : "";
    const who = `producer ${one.producerId}, epoch ${one.producerEpoch}; broker ${one.coordinator} coordinates it`;
    printLine(`${id}: ${one.state}${age}; ${who}`);
  }
  const rows = one.partitions.map(({ topic, partition }) => [topic, String(partition)]);
  print(options.output, {
    json: { ...jsonOf(one), partitions: one.partitions },
    rows: [["TOPIC", "PARTITION"], ...rows],
  });
}

const HANGING = ["TOPIC", "PARTITION", "PRODUCER", "SINCE OFFSET", "LAST WRITE"];

const shownHanging = (hanging: readonly OpenTransaction[]) => ({
  json: hanging.map(({ topic, partition, producerId, producerEpoch, startOffset, lastWriteMs }) => ({
    topic,
    partition,
    producerId: String(producerId),
    producerEpoch,
    startOffset: String(startOffset),
    lastWriteMs,
  })),
  rows: [
    HANGING,
    ...hanging.map((one) => [
      one.topic,
      String(one.partition),
      String(one.producerId),
      String(one.startOffset),
      `${ageOf(one.lastWriteMs)} ago`,
    ]),
  ],
});

/** `tidemark transactions hanging`: the open transactions that no coordinator will end. */
export async function listHanging(options: TransactionOptions & { readonly topic: string[] }): Promise<void> {
  endWithReader();
  const topics = options.topic.length === 0 ? null : options.topic;
  await withAdmin(options, async (client) => {
    const partitions = [...(await client.cluster(topics)).topics.values()].flat();
    const offlineCount = partitions.filter(({ leader }) => leader < 0).length;
    const { hanging } = await new TransactionAdmin(client).findHanging(topics, { skipsOffline: offlineCount > 0 });
    print(options.output, shownHanging(hanging));
    if (offlineCount === 0) return;
    const says = `${offlineCount} partitions have no leader and were not searched; see \`tidemark topics list\``;
    throw new TidemarkError("PEER_UNREACHABLE", says);
  });
}

/** `tidemark transactions abort`: ends the open transaction of an id, or what hangs in a partition. */
export async function abortTransactions(id: string | undefined, options: AbortOptions): Promise<void> {
  const { topic, partition, output } = options;
  if ((id === undefined) === (topic === undefined) || (topic === undefined) !== (partition === undefined)) {
    throw new TidemarkError(
      "BAD_INPUT",
      "specify a transactional id, or --topic and --partition of a hanging transaction",
    );
  }
  await withTransactionAdmin(options, async (admin) => {
    if (id !== undefined) return abortOpen(admin, id, output);
    await abortHanging(admin, { topic: topic!, partition: partition! }, output);
  });
}

async function abortOpen(admin: TransactionAdmin, id: string, output: Output): Promise<void> {
  await admin.abort(await admin.find(id));
  const says = `the transaction of ${id} is aborted; its producer is fenced and must be recreated`;
  print(output, { json: { aborted: id }, rows: [[says]] });
}

async function abortHanging(
  admin: TransactionAdmin,
  place: { readonly topic: string; readonly partition: number },
  output: Output,
): Promise<void> {
  const { hanging, known, after } = await admin.findHanging([place.topic]);
  const isHere = (one: OpenTransaction): boolean => one.partition === place.partition;
  const found = hanging.filter(isHere);
  if (found.length === 0) {
    const owner = after.filter(isHere).flatMap((open) => ownerOf(open, known) ?? [])[0]?.transactionalId;
    const hint =
      owner === undefined
        ? ""
        : `; to abort the open transaction of ${owner}, run \`${shellCommand(["transactions", "abort"], [owner])}\``;
    throw new TidemarkError("REFUSED", `no hanging transaction in ${place.topic}-${place.partition}${hint}`);
  }
  for (const one of found) await admin.abortHanging(one);
  print(output, shownHanging(found));
}
