import type { Clock } from "#base/clock.ts";
import type { BrokerId, Incarnation, StorageId } from "#base/ids.ts";
import { ABILITIES } from "#contract/abilities.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ExchangeServer, Network } from "#ports/network.ts";
import { isTargetInSync } from "../../controller/machine/reassignment.ts";
import { FakeBroker } from "../../controller/testing/cluster.ts";
import type { MemoryMetadata } from "../../controller/testing/memory-store.ts";
import { QUIET_NETWORK } from "../../operator/hosting/testing/host.ts";

/** What identifies a broker's process and its disk. */
export interface BrokerProcess {
  readonly incarnation: string;
  readonly storageId: string;
}

/** Brokers without logs. They register, copy replicas, report syncs and confirm deletions, as the rows tell them to. */
export class SimulatedBrokers {
  /** How long a replica needs to catch up with its leader. */
  copyMs: (row: PartitionRow, broker: BrokerId) => number = () => 500;
  /** The abilities of the brokers that start from now on. */
  abilities: readonly string[] = ABILITIES;
  readonly #clock: Clock;
  readonly #metadata: MemoryMetadata;
  readonly #running = new Map<number, FakeBroker>();
  readonly #started: FakeBroker[] = [];
  /** When each replica outside the ISR began to copy. */
  #copies = new Map<string, number>();

  constructor(clock: Clock, metadata: MemoryMetadata) {
    this.#clock = clock;
    this.#metadata = metadata;
  }

  /** The brokers as the controller's probes find them. */
  readonly network: Network = {
    ...QUIET_NETWORK,
    probe: async ({ port }) => {
      const broker = [...this.#running.values()].find(({ registration }) => registration.http.port === port);
      if (broker === undefined) return { kind: "refused" };
      return { kind: "answered", incarnation: broker.registration.incarnation };
    },
  };

  /** Starts and kills brokers until exactly these processes run. */
  run(processes: ReadonlyMap<number, BrokerProcess>): void {
    for (const [id, broker] of this.#running) {
      if (processes.get(id)?.incarnation === broker.registration.incarnation) continue;
      broker.die();
      this.#running.delete(id);
    }
    for (const [id, process] of processes) {
      if (this.#running.has(id)) continue;
      const [incarnation, storageId] = [process.incarnation as Incarnation, process.storageId as StorageId];
      const broker = new FakeBroker(id, { incarnation, storageId, device: storageId, abilities: this.abilities });
      broker.logEnd = 0;
      broker.startAfter(this.#started);
      this.#started.push(broker);
      this.#running.set(id, broker);
    }
  }

  /** One round of every broker's messages to the controller. */
  act(exchangeServer: ExchangeServer): void {
    for (const broker of this.#running.values()) {
      if (broker.isConnected) broker.heartbeat();
      else broker.dial({ exchangeServer });
    }
    const { partitions, deletions } = this.#metadata.state;
    const copies = new Map<string, number>();
    for (const row of [...partitions.values()].flat()) {
      this.#replicate(row, copies);
      this.#finishMove(row);
    }
    this.#copies = copies;
    for (const { topicId, waitingFor } of deletions.values()) {
      for (const id of waitingFor) this.#registered(id)?.say({ type: "topicRemoved", topicId });
    }
  }

  /** The controller closes the stream of a broker that reports anything before it is registered. */
  #registered(id: number): FakeBroker | undefined {
    const broker = this.#running.get(id);
    return broker?.isRegistered === true ? broker : undefined;
  }

  #replicate(row: PartitionRow, copies: Map<string, number>): void {
    const nowMs = this.#clock.monotonic();
    const caughtUp = row.replicas.filter((id) => {
      if (row.isr.includes(id) || !this.#running.has(id)) return false;
      const key = `${row.topicId} ${row.partition} ${id}`;
      const sinceMs = this.#copies.get(key) ?? nowMs;
      copies.set(key, sinceMs);
      return nowMs - sinceMs >= this.copyMs(row, id);
    });
    const compared = row.uncompared?.filter((id) => this.#running.has(id)) ?? [];
    if (caughtUp.length + compared.length === 0) return;
    const { topicId, partition, leaderEpoch, partitionEpoch } = row;
    const { brokers } = this.#metadata.state;
    const isr = [...row.isr, ...caughtUp].map((broker) => ({ broker, brokerEpoch: brokers.get(broker)?.epoch ?? -1 }));
    const proposal = { topicId, partition, leaderEpoch, partitionEpoch, isr, compared, attempt: 1 };
    this.#registered(row.leader)?.say({ type: "isrProposal", ...proposal });
  }

  #finishMove(row: PartitionRow): void {
    const { topicId, partition, leaderEpoch } = row;
    if (row.awaitsSync === true || isTargetInSync(row)) {
      const partitions = [{ topicId, partition, leaderEpoch, missing: [], syncedEpoch: row.partitionEpoch }];
      this.#registered(row.leader)?.say({ type: "copyProgress", partitions });
    }
    if (row.awaitsSync === true) return;
    for (const id of row.removed)
      this.#registered(id)?.say({ type: "replicaRemoved", topicId, partition, leaderEpoch });
  }
}
