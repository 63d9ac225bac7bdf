import { until, WaitError } from "#testing/until.ts";
import type { Tools } from "./tools.ts";

const SETTLE_MS_MAX = 40_000;
const POLL_MS = 300;
const SPECIAL_TIMES = [
  "earliest",
  "latest",
  "max-timestamp",
  "earliest-local",
  "latest-tiered",
  "earliest-pending-upload",
] as const;

type Offsets = Partial<Record<(typeof SPECIAL_TIMES)[number], number | "none">>;

/** Collects the answers of one system, by the name of their step. */
export class Session {
  readonly tools: Tools;
  readonly answers = new Map<string, string>();
  /** The states that the system never reached. Equal answers prove nothing then. */
  readonly failures: string[] = [];

  constructor(tools: Tools) {
    this.tools = tools;
  }

  async note(step: string, answer: string | Promise<string>): Promise<void> {
    if (this.answers.has(step)) throw new Error(`two steps are named "${step}"`);
    this.answers.set(step, await answer);
  }

  /** Uploads, retention and configuration changes take effect in the background. */
  async until(what: string, condition: () => Promise<boolean>): Promise<void> {
    try {
      await until(what, condition, { limitMs: SETTLE_MS_MAX, stepMs: POLL_MS });
    } catch (error) {
      if (!(error instanceof WaitError)) throw error;
      this.failures.push(what);
    }
  }

  async untilOffsets(topic: string, offsets: Offsets): Promise<void> {
    for (const [time, offset] of Object.entries(offsets)) {
      const isReached = async (): Promise<boolean> => (await this.tools.offset(topic, time)) === String(offset);
      await this.until(`${time} of ${topic} is ${offset}`, isReached);
    }
  }

  untilConfig(topic: string, key: string, value: boolean): Promise<void> {
    const isSet = async (): Promise<boolean> => (await this.tools.config(topic, key)).startsWith(`${key}=${value} `);
    return this.until(`${key} of ${topic} is ${value}`, isSet);
  }

  /** Notes the answers of `kafka-get-offsets` for every special time, once the `settled` offsets are reached. */
  async noteOffsets(state: string, topic: string, settled: Offsets): Promise<void> {
    await this.untilOffsets(topic, settled);
    for (const time of SPECIAL_TIMES) await this.note(`${state}: ${time}`, this.tools.offset(topic, time));
  }
}
