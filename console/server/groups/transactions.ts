import { TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { TransactionAdmin } from "../../../client/admin/transaction-admin.ts";
import type { InputOf, OutputOf } from "../../api/api.ts";
import { ProblemError } from "../../api/problem.ts";
import { denied, needing } from "../authorization.ts";
import type { Viewer } from "../route.ts";
import { describeTopics } from "./partition-logs.ts";

export async function listTransactions({ admin }: Viewer): Promise<OutputOf<"transactions.list">> {
  const open = await new TransactionAdmin(admin).listOpen();
  const atMs = Date.now();
  const transactions = open.map((one) => ({
    ...one,
    producerId: String(one.producerId),
  }));
  return { atMs, transactions: transactions.sort((a, b) => (a.startMs ?? atMs) - (b.startMs ?? atMs)) };
}

/** Without this ACL the search cannot tell whether it has asked every coordinator. */
async function requireCoordinators(viewer: Viewer): Promise<void> {
  if ((await describeTopics(viewer.admin, [TRANSACTIONS_TOPIC])).denied.length === 0) return;
  throw denied(viewer, { operation: "DESCRIBE", resource: "topic", name: TRANSACTIONS_TOPIC });
}

export async function findHanging(viewer: Viewer): Promise<OutputOf<"transactions.findHanging">> {
  await requireCoordinators(viewer);
  const { topics } = await describeTopics(viewer.admin, null);
  const searched = [...topics]
    .filter(([, { mayRead, leaders }]) => mayRead && leaders.values().every((leader) => leader !== null))
    .map(([name]) => name);
  const found = searched.length === 0 ? [] : (await new TransactionAdmin(viewer.admin).findHanging(searched)).hanging;
  const hanging = found.map(({ topic, partition, producerId, startOffset, lastWriteMs }) => {
    return { topic, partition, producerId: String(producerId), startOffset: String(startOffset), lastWriteMs };
  });
  return { atMs: Date.now(), hanging, searchedTopics: searched.length, skippedTopics: topics.size - searched.length };
}

const hasEnded = (): ProblemError =>
  new ProblemError({ kind: "not-found", message: "the transaction has already ended; nothing was changed" });

export async function abortTransaction(viewer: Viewer, shown: InputOf<"transactions.abort">): Promise<null> {
  const admin = new TransactionAdmin(viewer.admin);
  const found = (await admin.listOpen()).find(({ transactionalId }) => transactionalId === shown.transactionalId);
  if (found === undefined || String(found.producerId) !== shown.producerId || found.startMs !== shown.startMs) {
    throw hasEnded();
  }
  const acls = [{ operation: "WRITE", resource: "transactional-id", name: found.transactionalId }] as const;
  await needing(viewer, acls, () => admin.abort(found));
  return null;
}

export async function abortHanging(viewer: Viewer, shown: InputOf<"transactions.abortHanging">): Promise<null> {
  await requireCoordinators(viewer);
  const admin = new TransactionAdmin(viewer.admin);
  const acls = [
    { operation: "READ", resource: "topic", name: shown.topic },
    { operation: "ALTER", resource: "cluster" },
  ] as const;
  await needing(viewer, acls, async () => {
    const found = (await admin.findHanging([shown.topic])).hanging.find(
      ({ partition, producerId, startOffset }) =>
        partition === shown.partition &&
        String(producerId) === shown.producerId &&
        String(startOffset) === shown.startOffset,
    );
    if (found === undefined) throw hasEnded();
    await admin.abortHanging(found);
  });
  return null;
}
