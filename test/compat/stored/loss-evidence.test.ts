import { expect, test } from "@jest/globals";
import { replaceFile } from "#ports/disk.ts";
import type { LogFolder } from "../../../broker/storage/log-folder.ts";
import { readUnconfirmed } from "../../../broker/storage/recovery/unconfirmed-tail.ts";
import { MemoryDisk } from "../../../broker/storage/testing/memory-disk.ts";
import { readTransactionRecord } from "../../../broker/transactions/transaction-records.ts";

/* The bytes are those of version 0.5.0. */
const UNCONFIRMED_EPOCHS = "JQAAAAkRRbcBAAAAuYwAznsiZnJvbSI6MjAsInRvIjozMCwibGFzdEVwb2NoIjo2NTUzNn0=";
const TRANSACTION = { key: "AAAAAmlk", value: "AAEAAAAAAAAABwABAADqYAEBAAAAAAAAAAIAAAAAAAAAAQICAgAClU4BAQ==" };

const bytesOf = (base64: string): Buffer => Buffer.from(base64, "base64");

test("the file unconfirmed-epochs of format 1 opens", async () => {
  const disk = new MemoryDisk();
  await disk.makeFolder("t-0");
  await replaceFile(disk, "t-0/unconfirmed-epochs", bytesOf(UNCONFIRMED_EPOCHS));
  const folder = { shared: { disk }, path: "t-0" } as unknown as LogFolder;
  expect(await readUnconfirmed(folder)).toEqual({ from: 20, to: 30, lastEpoch: 65_536 });
});

test("the state of a transaction that may lack partitions opens", () => {
  expect(readTransactionRecord(bytesOf(TRANSACTION.key), bytesOf(TRANSACTION.value))).toMatchObject({
    transaction: { status: "Ongoing", mayLackPartitions: true },
  });
});
