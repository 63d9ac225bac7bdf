import { setTimeout as sleep } from "node:timers/promises";
import { LONG_MAX } from "#contract/keys/constants.ts";
import { until } from "#testing/until.ts";
import { BROKERS } from "../../harness/clients/cluster.ts";
import type { Faults } from "../../harness/histories/faults.ts";
import type { Worker } from "../../harness/histories/worker.ts";
import { TOPIC, untilEachCommits } from "../../harness/histories/workload.ts";
import type { SeededRandom } from "../../harness/random.ts";
import type { ChaosCluster } from "../cluster.ts";
import { kindOf } from "../damaged-byte.ts";
import { randomTearing } from "./machine.ts";

/** Long enough for an election without the next broker, and far below the time for which an election must wait. */
const RETURN_GAP_MS_MAX = 2500;
/** Of the files with unsynced bytes. The others lose all of these bytes. */
const TORN_SHARE = 0.3;
/** Three in four transactions poll, so after this many of each client every group has committed offsets. */
const SYNCED_COMMITS = 10;

/**
 * Power losses that must lose no acknowledged record. They must not overlap with other faults of brokers, which could
 * remove the last copy.
 */
export class PowerLoss {
  droppedSegmentBytes = 0;
  readonly #cluster: ChaosCluster;
  readonly #unsyncedTopics: readonly string[];

  constructor(cluster: ChaosCluster, unsyncedTopics: readonly string[]) {
    this.#cluster = cluster;
    this.#unsyncedTopics = unsyncedTopics;
  }

  faults(workers: readonly Worker[]): Faults {
    const strike = async (random: SeededRandom, { count = 1, stopsOthers = false }): Promise<void> => {
      await untilEachCommits(workers);
      await this.#cluster.untilHealthy();
      const ids = random.shuffled(BROKERS);
      const [unpowered, stopped] = [ids.slice(0, count), stopsOthers ? ids.slice(count) : []];
      await this.#cut(unpowered, random.split("files"));
      for (const id of stopped) await this.#cluster.brokers[id]!.stop(random.pick(["SIGKILL", "SIGTERM"] as const));
      await this.#startInAnyOrder([...unpowered, ...stopped], random);
    };
    return {
      "power loss on one broker": (random) => strike(random, { count: 1 }),
      "power loss on two brokers": (random) => strike(random, { count: 2 }),
      "power loss on two brokers and third restarted": (random) => strike(random, { count: 2, stopsOthers: true }),
      "power loss on all brokers": (random) =>
        this.#withSyncedTopics(workers, () => strike(random, { count: BROKERS.length })),
    };
  }

  async #cut(ids: readonly number[], random: SeededRandom): Promise<void> {
    const { brokers, machines } = this.#cluster;
    await Promise.all(ids.map((id) => brokers[id]!.stop("SIGKILL")));
    const writtenBack = (unsyncedBytes: number): number =>
      random.chance(TORN_SHARE) ? random.below(unsyncedBytes) : 0;
    for (const lost of ids.flatMap((id) => machines[id]!.losePower(writtenBack, randomTearing(random)))) {
      const { file, keptBytes, droppedBytes, zeroedBytes, revertedBytes } = lost;
      const end = `zeroed ${zeroedBytes}, and dropped ${droppedBytes} after byte ${keptBytes}`;
      this.#cluster.note(`power loss reverted ${revertedBytes} bytes of ${file}, ${end}`);
      if (kindOf(file) === ".log") this.droppedSegmentBytes += droppedBytes + zeroedBytes;
    }
  }

  async #startInAnyOrder(ids: readonly number[], random: SeededRandom): Promise<void> {
    for (const id of random.shuffled(ids)) {
      await sleep(random.below(RETURN_GAP_MS_MAX));
      const broker = this.#cluster.brokers[id]!;
      broker.start();
      await broker.untilListening();
    }
  }

  /** Syncs the unsynced topics during the fault. The others must survive it without any preparation. */
  async #withSyncedTopics(workers: readonly Worker[], fault: () => Promise<void>): Promise<void> {
    await this.#setFlushMessages("1");
    await until("flush.messages=1 is in effect", () => this.#areTopicsSynced());
    if (this.#unsyncedTopics.includes(TOPIC)) {
      // The state and offsets of earlier transactions become durable only with the fsyncs of later ones.
      for (let count = 0; count < SYNCED_COMMITS; count++) await untilEachCommits(workers);
    }
    await fault();
    await this.#cluster.untilHealthy();
    await this.#setFlushMessages(LONG_MAX);
  }

  async #setFlushMessages(value: string): Promise<void> {
    const args = ["configs", "set", `flush.messages=${value}`, "--topic"];
    await Promise.all(this.#unsyncedTopics.map((topic) => this.#cluster.cli(...args, topic)));
  }

  async #areTopicsSynced(): Promise<boolean> {
    const status = await this.#cluster.status();
    if (status === null) return false;
    const ids = status.topics.filter(({ name }) => this.#unsyncedTopics.includes(name)).map(({ topicId }) => topicId);
    return status.partitions.every(({ topicId, synced }) => synced === true || !ids.includes(topicId));
  }
}
