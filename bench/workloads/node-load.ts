import type { Load, Window, WindowTimes } from "./load.ts";
import { cpuSeconds, nowMs, residentBytes, sleep } from "../../test/harness/measurement/machine.ts";
import type { Running } from "../../test/harness/systems/system.ts";
import { openConnection, type Place } from "../../test/harness/protocol/access.ts";
import type { Connection } from "../../test/harness/protocol/connection.ts";
import { metadata, produce, recordBatch } from "../../test/harness/protocol/requests.ts";

/** Bytes that a record adds to a batch beyond its value. */
const recordOverheadBytes = 8;

/** Kafka's codes that pass by themselves: the partition is new, is moving, or its replicas are not in sync yet. */
const passingCodes: ReadonlySet<number> = new Set([3, 5, 6, 7, 19, 20]);

export interface Lane {
  readonly connection: Connection;
  readonly partition: number;
}

/** `producers` connections to the leader of every partition. */
export async function openLanes(running: Running, topic: string, producers: number): Promise<Lane[]> {
  const first = await openConnection(running.brokers[0] as Place);
  const { partitions } = await metadata(first, topic);
  first.close();
  const lanes = partitions.flatMap(({ partition, leader }) => {
    const broker = running.brokers.find((candidate) => candidate.id === leader);
    if (broker === undefined) throw new Error(`partition ${partition} of ${topic} has no leader`);
    return Array.from({ length: producers }, async () => ({ connection: await openConnection(broker), partition }));
  });
  return Promise.all(lanes);
}

export const closeAll = (lanes: readonly Lane[]): void => {
  for (const lane of lanes) lane.connection.close();
};

/** Sends batches as fast as five in flight for each lane allow; see measureLoad, which does it with Kafka's program. */
export async function nodeLoad(running: Running, load: Load, times: WindowTimes): Promise<Window> {
  const count = Math.max(1, Math.floor(load.batchBytes / (load.recordBytes + recordOverheadBytes)));
  const batch = recordBatch({ count, valueBytes: load.recordBytes, timestampMs: Date.now() });
  const lanes = await openLanes(running, load.topic, load.producers);
  let records = 0;
  let isStopped = false;
  const send = async (lane: Lane): Promise<void> => {
    while (!isStopped) {
      const code = await produce(lane.connection, { topic: load.topic, partition: lane.partition, batch });
      if (code === 0) records += count;
      else if (passingCodes.has(code)) await sleep(20);
      else throw new Error(`a produce failed with error code ${code}`);
    }
  };
  let failure: unknown;
  const senders = lanes.flatMap((lane) => Array.from({ length: 5 }, () => send(lane)));
  const ended = Promise.all(senders).catch((error: unknown) => {
    failure = error;
  });
  await sleep(times.warmUpMs);
  const cpu = cpuSeconds(running.pids);
  const began = { atMs: nowMs(), cpu, records };
  let resident = 0;
  while (nowMs() - began.atMs < times.windowMs) {
    await sleep(500);
    const sum = running.brokers.reduce((total, broker) => total + residentBytes(broker.pid), 0);
    resident = Math.max(resident, sum / running.brokers.length);
  }
  const window = {
    records: records - began.records,
    seconds: (nowMs() - began.atMs) / 1000,
    brokerCpuSeconds: cpuSeconds(running.pids) - began.cpu,
    residentBytes: resident,
  };
  isStopped = true;
  await ended;
  if (failure !== undefined) throw new Error("the load stopped", { cause: failure });
  closeAll(lanes);
  return window;
}
