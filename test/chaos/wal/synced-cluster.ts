import { mkdirSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "#testing/until.ts";
import { CONFIG, LIVENESS } from "../../harness/histories/workload.ts";
import type { Command } from "../../harness/program.ts";
import { root } from "../../harness/root.ts";
import { makeTopic } from "../../harness/systems/system.ts";
import { ChaosCluster } from "../cluster.ts";
import type { Member } from "../member.ts";
import type { LostBytes, Tearing, WrittenBack } from "../power/machine.ts";
import { BUSY_PARTITIONS, BUSY_TOPIC, LedgerLoad } from "./ledger-load.ts";
import { walMembersOf } from "./stored-wal.ts";

/** Enough for an acknowledgement that does not wait for its flush to reach the producer. */
const STALL_MS = 1000;
/** Acknowledged after every partition has joined the write-ahead log. */
const LOGGED_RECORDS_MIN = 20 * BUSY_PARTITIONS;

export interface SyncedOptions {
  readonly directory: string;
  readonly brokerCount: number;
  /** Further modules of this directory that the brokers load. */
  readonly preloads?: readonly string[];
  /** The directory of the code that the cluster starts with. Default: this checkout. */
  readonly checkout?: string;
  /** Further settings of the brokers. */
  readonly config?: Readonly<Record<string, string>>;
  /** The settings of `BUSY_TOPIC`. */
  readonly topicConfig?: Readonly<Record<string, string>>;
}

/** The last two arguments of a member are its program and its options. */
function commandOf({ options: { command } }: Member, code: { checkout: string; preloads: readonly string[] }): Command {
  const imports = code.preloads.flatMap((name) => ["--import", path.join(import.meta.dirname, name)]);
  const program = path.join(code.checkout, path.relative(root, command.args.at(-2)!));
  return { ...command, args: command.args.toSpliced(-2, 1, ...imports, program) };
}

/** A cluster whose producers keep so many synced partitions busy that the brokers use their write-ahead logs. */
export class SyncedCluster {
  readonly cluster: ChaosCluster;
  readonly load: LedgerLoad;
  readonly #preloads: readonly string[];

  /** Runs `scenario` on a new cluster, and kills the cluster afterwards. */
  static async run(options: SyncedOptions, scenario: (synced: SyncedCluster) => Promise<void>): Promise<void> {
    const { directory, brokerCount, preloads = [], checkout = root } = options;
    mkdirSync(directory);
    const config = { ...CONFIG, "offsets.topic.replication.factor": String(brokerCount), ...options.config };
    const cluster = await ChaosCluster.create({ directory, brokerCount, islands: null, store: null, config });
    const synced = new SyncedCluster(cluster, ["small-volume.ts", ...preloads]);
    const play = async (): Promise<void> => {
      await synced.start(checkout);
      await synced.createTopic(BUSY_TOPIC, BUSY_PARTITIONS, options.topicConfig);
      await scenario(synced);
    };
    try {
      await Promise.race([play(), cluster.whenFailed]);
    } finally {
      await Promise.all(cluster.members.map((member) => member.stop("SIGKILL")));
    }
  }

  private constructor(cluster: ChaosCluster, preloads: readonly string[]) {
    this.cluster = cluster;
    this.load = new LedgerLoad(cluster);
    this.#preloads = preloads;
  }

  createTopic(name: string, partitions: number, config: Readonly<Record<string, string>> = {}): Promise<void> {
    const { addresses } = this.cluster;
    return makeTopic(addresses[0]!, { name, partitions, replicas: addresses.length, config });
  }

  /** Starts the controller and the brokers with the code in the directory `checkout`. */
  async start(checkout: string): Promise<void> {
    this.startMember(this.cluster.controller, checkout);
    await this.startBrokers(checkout);
  }

  startMember(member: Member, checkout: string): void {
    const preloads = member === this.cluster.controller ? [] : this.#preloads;
    member.start(commandOf(member, { checkout, preloads }));
  }

  async startBrokers(checkout = root): Promise<void> {
    for (const broker of this.cluster.brokers) this.startMember(broker, checkout);
    await this.cluster.untilHealthy();
  }

  /** The load must be running. */
  async untilWalIsUsed(): Promise<void> {
    const hasAllPartitions = (broker: Member): boolean =>
      walMembersOf(broker).filter(({ folder }) => folder.startsWith(BUSY_TOPIC)).length === BUSY_PARTITIONS;
    await until(
      "every partition uses the write-ahead log",
      () => this.cluster.brokers.every(hasAllPartitions),
      LIVENESS,
    );
    await this.load.untilAcknowledged(LOGGED_RECORDS_MIN);
  }

  /** On all brokers at once. */
  async losePower(loss: { stalls: boolean; writtenBack: WrittenBack } & Tearing): Promise<LostBytes[]> {
    const { stalls, writtenBack } = loss;
    const { brokers, machines } = this.cluster;
    if (stalls) {
      for (const machine of machines) machine.stallFlushes();
      await sleep(STALL_MS);
    }
    await Promise.all(brokers.map((broker) => broker.stop("SIGKILL")));
    return machines.flatMap((machine) => machine.losePower(writtenBack, loss));
  }
}
