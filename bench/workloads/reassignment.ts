import type { BrokerId, PartitionIndex } from "#base/ids.ts";
import { alterPartitionReassignments } from "#protocol/apis/45-alter-partition-reassignments.ts";
import { sleep } from "../../test/harness/measurement/machine.ts";
import { ask } from "../../test/harness/protocol/ask.ts";
import { metadata } from "../../test/harness/protocol/requests.ts";
import { type RunningBroker, until, withConnection } from "../../test/harness/systems/system.ts";

const POLL_MS = 50;
const LIMIT_MS = 120_000;

/** Reassigns a topic's only partition, and waits until its ISR has as many replicas. `brokers[0]` is the leader. */
export const reassign = (topic: string, brokers: readonly RunningBroker[]): Promise<void> =>
  withConnection(brokers[0]!, async (connection) => {
    const partition = { partitionIndex: 0 as PartitionIndex, replicas: brokers.map(({ id }) => id as BrokerId) };
    const topics = [{ name: topic, partitions: [partition] }];
    const { responses } = await ask(connection, alterPartitionReassignments, 0, { topics });
    const code = responses[0]?.partitions[0]?.errorCode;
    if (code !== 0) throw new Error(`the reassignment of ${topic} failed with error code ${code}`);
    await until(
      `the reassignment of ${topic}`,
      async () => {
        await sleep(POLL_MS);
        return (await metadata(connection, topic)).partitions[0]?.isr.length === brokers.length || undefined;
      },
      { limitMs: LIMIT_MS },
    );
  });
