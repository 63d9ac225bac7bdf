import { expect, test } from "@jest/globals";
import { Partitioner } from "../../client/producer/partitioner.ts";
import { RecordSender } from "./record-sender.ts";

const recordOf = (value: Buffer, partition: number | null = null) => ({
  key: null,
  value,
  headers: [],
  partition,
  timestampMs: null,
});

test("large records fill what may wait long before many do, and make room as they are sent", async () => {
  const sends: (() => void)[] = [];
  const send = (): Promise<void> => new Promise((resolve) => sends.push(resolve));
  const producer = { leaders: () => Promise.resolve([0]), send };
  const sender = new RecordSender({ producer, choice: new Partitioner(0) });
  const value = Buffer.alloc(512 * 1024);
  while (!sender.isFull) {
    expect(sender.taken).toBeLessThan(20);
    sender.add(recordOf(value));
  }
  let hasRoom = false;
  const room = sender.room().then(() => {
    hasRoom = true;
  });
  while (!hasRoom) {
    for (const done of sends.splice(0)) done();
    await new Promise((resolve) => setImmediate(resolve));
  }
  await room;
  expect([sender.isFull, sender.fault]).toEqual([false, null]);
});

test("what comes before a record for a partition that does not exist is written, and nothing after it", async () => {
  const sent: number[] = [];
  const send = (partition: number): Promise<void> => Promise.resolve(void sent.push(partition));
  const sender = new RecordSender({
    producer: { leaders: () => Promise.resolve([0, 0]), send },
    choice: new Partitioner(0),
  });
  for (const partition of [1, 9, 0]) sender.add(recordOf(Buffer.from("v"), partition));
  await sender.drained();
  expect([sent, sender.safe, String(sender.fault)]).toEqual([[1], 1, "Error: it has partitions 0 to 1, not 9"]);
});

test("records count as safe up to the first that was refused, whatever other partitions took", async () => {
  const send = (partition: number): Promise<void> =>
    partition === 0 ? Promise.reject(new Error("refused")) : Promise.resolve();
  const sender = new RecordSender({
    producer: { leaders: () => Promise.resolve([0, 0]), send },
    choice: new Partitioner(0),
  });
  for (const partition of [1, 0, 1]) sender.add(recordOf(Buffer.from("v"), partition));
  await sender.drained();
  expect([sender.safe, sender.acked, String(sender.fault)]).toEqual([0, 2, "Error: refused"]);
});

test("many partitions get few large batches of records without a key, and one each where keys decide", async () => {
  const counts: number[] = [];
  const send = (_: number, { length }: readonly unknown[]): Promise<void> => Promise.resolve(void counts.push(length));
  const producer = { leaders: () => Promise.resolve(Array<number>(1000).fill(0)), send };
  const sentOf = async (records: readonly ReturnType<typeof recordOf>[]): Promise<number> => {
    counts.length = 0;
    const sender = new RecordSender({ producer, choice: new Partitioner(0) });
    for (const record of records) sender.add(record);
    await sender.drained();
    expect([sender.acked, counts.reduce((sum, count) => sum + count, 0)]).toEqual([records.length, records.length]);
    return counts.length;
  };
  const plain = Array.from({ length: 10_000 }, () => recordOf(Buffer.from("a line")));
  expect(await sentOf(plain)).toBe(14);
  expect(await sentOf(plain.map((record, at) => ({ ...record, partition: at % 1000 })))).toBe(1000);
});

test("a partition gets its records in their order, a batch of at most 2000 after another", async () => {
  const sent: string[][] = [];
  let open = 0;
  const send = async (_: number, records: readonly { readonly value: Buffer | null }[]): Promise<void> => {
    expect(++open).toBe(1);
    await new Promise((resolve) => setImmediate(resolve));
    open--;
    sent.push(records.map(({ value }) => String(value)));
  };
  const sender = new RecordSender({
    producer: { leaders: () => Promise.resolve([0]), send },
    choice: new Partitioner(0),
  });
  const values = Array.from({ length: 5000 }, (_, at) => String(at));
  for (const value of values) sender.add(recordOf(Buffer.from(value)));
  await sender.drained();
  expect(sent.map(({ length }) => length)).toEqual([2000, 2000, 1000]);
  expect(sent.flat()).toEqual(values);
});
