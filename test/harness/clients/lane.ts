import { setTimeout as sleep } from "node:timers/promises";
import { Kafka, logLevel, type Producer } from "kafkajs";
import { PLACE_HEADER } from "../../../examples/demo/lanes.ts";

export interface LaneOptions {
  readonly topic: string;
  readonly partition: number;
  /** The pause after each acknowledgement. Default: none. */
  readonly paceMs?: number;
  /** Whether each record also has its number in a header. */
  readonly hasHeader?: boolean;
}

/** The value of a partition's record with the number `place`. */
export const valueOf = (partition: number, place: number): string => `${partition}:${place}`;

/** An idempotent producer that retries for minutes. */
export function patientProducer(bootstrap: string): Producer {
  const retry = { initialRetryTime: 50, maxRetryTime: 500, retries: 1000 };
  const kafka = new Kafka({ brokers: bootstrap.split(","), logLevel: logLevel.NOTHING, requestTimeout: 5000, retry });
  return kafka.producer({ idempotent: true, retry });
}

/** One idempotent producer that writes 0, 1, 2, … to a partition of its own, the next when the last is acknowledged. */
export class Lane {
  readonly partition: number;
  readonly #options: LaneOptions;
  readonly #producer: Producer;
  acked = 0;
  /** Why the producer has given up, or "". */
  fault = "";
  #gapMsMax = 0;
  #lastAckMs = 0;
  #isStopped = false;
  #running: Promise<void> = Promise.resolve();

  constructor(producer: Producer, options: LaneOptions) {
    this.partition = options.partition;
    this.#options = options;
    this.#producer = producer;
  }

  /** Can be repeated if it fails. */
  async start(): Promise<void> {
    await this.#producer.connect();
    this.#lastAckMs = performance.now();
    this.#running = this.#write().catch((error: unknown) => {
      this.fault = String(error);
    });
  }

  async #write(): Promise<void> {
    const { topic, partition, paceMs, hasHeader = false } = this.#options;
    while (!this.#isStopped) {
      const headers = hasHeader ? { [PLACE_HEADER]: String(this.acked) } : {};
      const messages = [{ partition, value: valueOf(partition, this.acked), headers }];
      await this.#producer.send({ topic, acks: -1, timeout: 30_000, messages });
      this.#gapMsMax = this.gapMsNow;
      this.#lastAckMs = performance.now();
      this.acked++;
      if (paceMs !== undefined) await sleep(paceMs);
    }
  }

  /** The longest time between two acknowledgements, or since the last one. */
  get gapMsNow(): number {
    return Math.max(this.#gapMsMax, performance.now() - this.#lastAckMs);
  }

  forgetGaps(): void {
    this.#gapMsMax = 0;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    await this.#producer.disconnect();
  }

  /** What a reader of its partition must find, each once and in this order. */
  get written(): string[] {
    return Array.from({ length: this.acked }, (_, place) => valueOf(this.partition, place));
  }
}
