import { expect, test } from "@jest/globals";
import type { TransactionEnd } from "#protocol/records/end-marker.ts";
import type { Peers } from "../../../peers/peers.ts";
import { MemoryDisk } from "../../../storage/testing/memory-disk.ts";
import { Alone } from "../../../testing/alone.ts";
import { idOf } from "../../../testing/test-broker.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { PartitionFeed, type FeedEvent } from "./feed.ts";
import { Fetches } from "./fetches.ts";

const NOW = { acks: 1, nowMs: 1 } as const;

test("readers get the records of committed transactions, and none of aborted transactions", async () => {
  const alone = new Alone(new MemoryDisk());
  await alone.start(1);
  const replica = alone.broker.context.replicas.get(idOf(1), 0)!;
  const begin = (value: string, id: number): void => {
    const producer = { id, epoch: 0, baseSequence: 0 };
    const batch = buildBatch([{ value, timestamp: 1 }], { producer, isTransactional: true });
    const result = replica.writes.append(batch, NOW);
    if (result.kind === "unverified") replica.writes.append(batch, { ...NOW, guard: result.guard });
  };
  const end = (producerId: number, isCommit: boolean): void => {
    const ended: TransactionEnd = { producerId, producerEpoch: 0, coordinatorEpoch: 0, isCommit };
    replica.writes.appendEnd(ended, { nowMs: 1, transactionVersion: 1 });
  };
  const peers = {
    ask: async (_: unknown, { api, version, body }: Parameters<Peers["ask"]>[1]) => ({
      kind: "answered",
      body: await alone.client.request(api, version, body),
    }),
  } as unknown as Peers;
  const broker = alone.broker.context;
  const fetches = new Fetches({ broker, peers });
  const feed = new PartitionFeed({ broker, fetches }, { topic: idOf(1), partition: 0, format: "text" });
  const read = async (offset: number): Promise<[string[], number]> => {
    const event = await new Promise<FeedEvent>((resolve) => feed.listen({ offset, leaderEpoch: -1 }, resolve));
    if (event.kind !== "records") throw new Error(`the feed tells: ${event.kind}`);
    const lines = event.records.lines.toString().trim().split("\n");
    return [lines.flatMap((line) => (line === "" ? [] : [JSON.parse(line).value])), event.records.next];
  };

  begin("dropped", 1);
  begin("shown", 2);
  begin("open", 3);
  end(1, false);
  end(2, true);
  expect(await read(0)).toEqual([["shown"], 2]);
  const later = read(2);
  end(3, true);
  expect(await later).toEqual([["open"], 6]);
  await alone.stop();
});
