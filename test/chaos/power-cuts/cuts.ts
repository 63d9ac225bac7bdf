import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import type { Worker } from "../../harness/histories/worker.ts";
import {
  judge,
  PARTITIONS,
  print,
  record,
  TOPIC,
  untilEachCommits,
  untilEachGroupConsumes,
} from "../../harness/histories/workload.ts";
import type { Command } from "../../harness/program.ts";
import type { SeededRandom } from "../../harness/random.ts";
import { makeTopic } from "../../harness/systems/system.ts";
import { type ChaosCluster, verify } from "../cluster.ts";
import type { Member } from "../member.ts";
import { machineFiles } from "../power/machine.ts";
import { BUSY_PARTITIONS, BUSY_TOPIC, LedgerLoad } from "../wal/ledger-load.ts";
import { damagedReplaysOf, intactReplaysOf } from "../wal/stored-wal.ts";
import { LoopVolume } from "./loop-volume.ts";

const BOOT_ID_MODULE = path.join(import.meta.dirname, "..", "power", "boot-id.ts");
/** Of the ledger, between a start and the next cut. The larger counts make the brokers use their write-ahead logs. */
const RECORDS_MAX = 200 * BUSY_PARTITIONS;
/** Those of the alert for damage. A torn write is none, although recovery keeps its bytes in `quarantine/`. */
const DAMAGE_METRICS = ["tidemark_damage_found_total", "tidemark_replicas_damaged", "tidemark_replicas_failed"];

/** A cluster with one real file system for each process. */
export class PowerCuts {
  readonly #cluster: ChaosCluster;
  readonly #random: SeededRandom;
  readonly #load: LedgerLoad;
  readonly #volumes: ReadonlyMap<Member, LoopVolume>;
  #discardedCount = 0;

  constructor(cluster: ChaosCluster, random: SeededRandom) {
    this.#cluster = cluster;
    this.#random = random;
    this.#load = new LedgerLoad(cluster, { pauseMs: 5 });
    this.#volumes = new Map(cluster.members.map((member) => [member, new LoopVolume(member.options.directory)]));
  }

  /** @param client  runs the transactions and groups of `make histories`. */
  async run(cutCount: number, client: Command): Promise<void> {
    const cluster = this.#cluster;
    await this.#start(cluster.members);
    const replicas = cluster.brokers.length;
    await makeTopic(cluster.addresses[0]!, { name: TOPIC, partitions: PARTITIONS, replicas, config: {} });
    await makeTopic(cluster.addresses[0]!, { name: BUSY_TOPIC, partitions: BUSY_PARTITIONS, replicas, config: {} });
    const strike = async (workers: readonly Worker[]): Promise<string[]> => {
      const names: string[] = [];
      while (names.length < cutCount) names.push(await this.#cut(workers));
      return names;
    };
    const history = await record(cluster, { command: client, pauseMs: 20, rereads: false, strike });
    assert(judge(history), "the history has anomalies, or proves nothing");
    assert(this.#discardedCount > 0, "no cut has discarded an unsynced write, so nothing was tested");
    const lost = await this.#load.unreadable();
    assert(lost.length === 0, `${lost.length} acknowledged records are lost, such as ${lost[0]}`);
    const replays = cluster.brokers.map(intactReplaysOf).join(", ");
    print(`${this.#load.acknowledged.size} acknowledged records read; replays of the write-ahead logs: ${replays}`);
    await this.#stopAndVerify();
  }

  async #cut(workers: readonly Worker[]): Promise<string> {
    const { brokers, members } = this.#cluster;
    const struck = this.#random.chance(0.5) ? members : brokers;
    await Promise.all([untilEachCommits(workers), untilEachGroupConsumes(workers)]);
    await this.#load.during(async () => {
      await this.#load.untilAcknowledged(1 + this.#random.below(RECORDS_MAX));
      // A process that still ran after the shutdown would report an I/O error, which a real power cut prevents.
      for (const { pid } of struck) process.kill(pid!, "SIGSTOP");
      for (const member of struck) this.#volumes.get(member)!.cutPower();
      await Promise.all(struck.map((member) => member.stop("SIGKILL")));
    });
    for (const member of struck) if (this.#volumes.get(member)!.restorePower()) this.#discardedCount++;
    await this.#start(struck);
    await this.#assertNoAlarm();
    return struck === members ? "cuts of the brokers and the controller" : "cuts of the brokers";
  }

  /** Without the emulated disk of the other runs. Only the boot id is replaced. */
  async #start(members: readonly Member[]): Promise<void> {
    for (const member of members) {
      const { command, directory } = member.options;
      const imports = member === this.#cluster.controller ? [] : ["--import", BOOT_ID_MODULE];
      writeFileSync(machineFiles(directory).bootId, randomUUID());
      member.start({ ...command, args: [...imports, ...command.args.slice(-2)] });
    }
    await this.#cluster.untilHealthy();
  }

  async #assertNoAlarm(): Promise<void> {
    assert.equal((await this.#cluster.status())?.uncleanElections, 0, "a partition had an unclean election");
    for (const broker of this.#cluster.brokers) {
      const { name, directory, http } = broker.options;
      assert.equal(damagedReplaysOf(broker), 0, `${name} took a torn commit for damage`);
      const files = readdirSync(directory, { recursive: true, encoding: "utf8" });
      const evidence = files.filter((file) => /set-aside|damaged-ranges|\.unreplayed/.test(file));
      assert.deepEqual(evidence, [], `${name} has set records aside, or found damage`);
      const metrics = await (await fetch(`http://${http.host}:${http.port}/metrics`)).text();
      for (const metric of DAMAGE_METRICS) {
        assert.match(metrics, new RegExp(`^${metric}(\\{.*\\})? 0$`, "m"), `${metric} of ${name} is not 0`);
      }
    }
    for (const { options } of this.#cluster.members) {
      const errors = readFileSync(options.logFile, "utf8").match(/^.*"level":"error".*$/m);
      assert(errors === null, `${options.name} has logged an error: ${errors?.[0]}`);
    }
  }

  async #stopAndVerify(): Promise<void> {
    const { brokers, controller } = this.#cluster;
    await Promise.all(brokers.map((broker) => broker.stop("SIGTERM")));
    await controller.stop("SIGTERM");
    for (const broker of brokers) {
      const { code, out, err } = await verify(broker);
      assert(code === 0, `tidemark verify rejects ${broker.options.name}: ${out}${err}`);
    }
    for (const volume of this.#volumes.values()) volume.unmount();
  }
}
