import { batchPositions, isControl, isTransactional } from "#protocol/records/record-batch.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import { batchesHandedOn } from "../clients/committed-view.ts";
import type { CommittedReading } from "../clients/consumer.ts";
import { transactionOf } from "../clients/copier.ts";
import type { CopiedTransactions } from "./copied-transactions.ts";
import type { PartitionFacts } from "./facts.ts";

/**
 * A consumer that reads what is committed is given every record of committed transactions and none of others: what it
 * hands on, and what it drops, both show how a transaction has ended.
 */
export function committedReads(transactions: CopiedTransactions) {
  return (partition: PartitionFacts, reading: CommittedReading): void => {
    const { reader, broker, bytes, fetchOffset, aborted } = reading;
    const handedOn = batchesHandedOn(bytes, aborted);
    for (const [at, isCommitted] of [...transactionalBatches(bytes)].map((at) => [at, handedOn.has(at)] as const)) {
      for (const { offset, value, headers } of recordsOf(bytes, at)) {
        const content = value ?? headers[0]?.value ?? null;
        const name = content === null || offset < fetchOffset ? null : transactionOf(Buffer.from(content).toString());
        if (name === null) continue;
        const what = isCommitted ? "is given" : "is not given";
        const text = `${reader} ${what} its record at ${partition.name} offset ${offset} by broker ${broker}`;
        transactions.settle(name, { isCommitted, witness: "reader", text });
      }
    }
  };
}

function* transactionalBatches(bytes: Uint8Array): Generator<number> {
  for (const at of batchPositions(bytes)) if (isTransactional(bytes, at) && !isControl(bytes, at)) yield at;
}
