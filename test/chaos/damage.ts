import { setTimeout as sleep } from "node:timers/promises";
import type { Faults } from "../harness/histories/faults.ts";
import type { SeededRandom } from "../harness/random.ts";
import { type ChaosCluster, verify } from "./cluster.ts";
import { chooseFile, DamagedByte, filesIn, kindOf } from "./damaged-byte.ts";
import type { Member, StopSignal } from "./member.ts";

const FILES_MAX = 4;
const POLL_MS = 250;
/** A loaded machine delays the scrub, so a damaged segment fails the run only after this many periods. */
const SCRUB_PERIODS_MAX = 15;
/** How long the scrub gets for the other files, not all of which it verifies. */
const OTHER_FILES_PERIODS = { beforeRestart: 2, afterRestart: 8 };

const isSegment = (file: string): boolean => kindOf(file) === ".log";

/** Damages files of one broker, and waits until that damage is gone before it damages another broker. */
export class Damage {
  /** The kind of file of each damaged byte. */
  readonly inflicted: string[] = [];
  /** The same for bytes that outlasted a restart and that `tidemark verify` accepts: nothing depends on them. */
  readonly harmless: string[] = [];
  readonly #cluster: ChaosCluster;
  readonly #scrubIntervalMs: number;

  constructor(cluster: ChaosCluster, scrubIntervalMs: number) {
    this.#cluster = cluster;
    this.#scrubIntervalMs = scrubIntervalMs;
  }

  /** @param survivors  are not restarted, so they get only damage that a running broker must find. */
  faults(survivors: readonly Member[]): Faults {
    const { brokers } = this.#cluster;
    const whileDown = async (signal: StopSignal, random: SeededRandom): Promise<void> => {
      const broker = random.pick(brokers.filter((one) => !survivors.includes(one)));
      const bytes: DamagedByte[] = [];
      await broker.restart(signal, () => void bytes.push(...this.#inflict(filesIn(broker.options.directory), random)));
      await this.#afterRestart(broker, bytes);
    };
    return {
      "running broker damaged": async (random) => {
        const broker = random.pick(brokers);
        const files = filesIn(broker.options.directory);
        const bytes = this.#inflict(survivors.includes(broker) ? files.filter(isSegment) : files, random);
        await this.#untilScrubbed(bytes, OTHER_FILES_PERIODS.beforeRestart);
        if (!bytes.some((byte) => byte.isPresent)) return;
        // A broker reads some files only when it starts.
        await broker.restart(random.pick(["SIGKILL", "SIGTERM"] as const));
        await this.#afterRestart(broker, bytes);
      },
      "stopped broker damaged": (random) => whileDown("SIGTERM", random),
      "killed broker damaged": (random) => whileDown("SIGKILL", random),
    };
  }

  #inflict(files: readonly string[], random: SeededRandom): DamagedByte[] {
    const chosen = new Set(Array.from({ length: random.between(1, FILES_MAX) }, () => chooseFile(files, random)));
    const bytes = [...chosen].flatMap((file) => DamagedByte.inflict(file, random) ?? []);
    for (const byte of bytes) {
      this.#cluster.note(`damaged ${byte.toString()}`);
      this.inflicted.push(kindOf(byte.file));
    }
    return bytes;
  }

  async #afterRestart(broker: Member, bytes: readonly DamagedByte[]): Promise<void> {
    await this.#untilScrubbed(bytes, OTHER_FILES_PERIODS.afterRestart);
    if (!bytes.some((byte) => byte.isPresent)) return;
    await broker.restart("SIGTERM", async () => {
      const left = bytes.filter((byte) => byte.isPresent);
      if (left.length === 0) return;
      const { code, out, err } = await verify(broker);
      if (code !== 0) throw new Error(`not repaired by a restart: ${left.join("; ")}\n${out}${err}`);
      for (const byte of left) {
        this.#cluster.note(`harmless, and undone: ${byte.toString()}`);
        this.harmless.push(kindOf(byte.file));
        byte.undo();
      }
    });
    await this.#cluster.untilHealthy();
  }

  /** Only time in which the cluster is healthy counts: other faults delay the scrub and the repair. */
  async #untilScrubbed(bytes: readonly DamagedByte[], otherFilesPeriods: number): Promise<void> {
    for (let waitedMs = 0; ; waitedMs += POLL_MS) {
      const left = bytes.filter((byte) => byte.isPresent);
      await this.#cluster.untilHealthy();
      const periods = waitedMs / this.#scrubIntervalMs;
      const segment = left.find(({ file }) => isSegment(file));
      if (segment === undefined && (left.length === 0 || periods >= otherFilesPeriods)) return;
      if (periods >= SCRUB_PERIODS_MAX) throw new Error(`not found by the scrub: ${segment?.toString()}`);
      await sleep(POLL_MS);
    }
  }
}
