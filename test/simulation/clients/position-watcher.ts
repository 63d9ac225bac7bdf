import { sleep } from "#base/clock.ts";
import type { Address } from "#ports/network.ts";
import type { ClusterClient } from "./cluster-client.ts";
import type { KafkaConnection } from "./connection.ts";
import { stableOffsets } from "./stable-offsets.ts";

const LOOK_MS = 600;

interface Watch {
  readonly broker: Address;
  readonly group: string;
  readonly topic: string;
  /** Called before each question; what it returns is told the answer. */
  readonly asking: () => (offset: number) => void;
}

/** Keeps asking one broker where a group goes on in partition 0, as a client that never hears of a new coordinator. */
export async function watchPosition(client: ClusterClient, { broker, group, topic, asking }: Watch): Promise<never> {
  let connection: KafkaConnection | null = null;
  const to = async (): Promise<KafkaConnection | null> => {
    if (connection?.isOpen !== true) connection = await client.connectTo(broker);
    return connection;
  };
  for (;;) {
    await sleep(client.process.clock, LOOK_MS);
    const tell = asking();
    const [offset] = (await stableOffsets({ to, forget: () => {} }, group, [{ topic, partition: 0 }])) ?? [];
    if (offset !== undefined) tell(offset);
  }
}
