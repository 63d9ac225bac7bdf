import { Kafka, logLevel, type Producer } from "kafkajs";

/** One idempotent producer that writes 0, 1, 2, … to a partition of its own, the next when the last is acknowledged. */
export class Lane {
  readonly partition: number;
  readonly #topic: string;
  readonly #producer: Producer;
  acked = 0;
  fault = "";
  #isStopped = false;
  #running: Promise<void> = Promise.resolve();

  constructor({ bootstrap, topic, partition }: { bootstrap: string; topic: string; partition: number }) {
    const retry = { initialRetryTime: 50, maxRetryTime: 500, retries: 1000 };
    const kafka = new Kafka({ brokers: bootstrap.split(","), logLevel: logLevel.NOTHING, requestTimeout: 5000, retry });
    this.partition = partition;
    this.#topic = topic;
    this.#producer = kafka.producer({ idempotent: true, retry });
  }

  async start(): Promise<void> {
    await this.#producer.connect();
    this.#running = this.#write().catch((error: unknown) => {
      this.fault = String(error);
    });
  }

  async #write(): Promise<void> {
    while (!this.#isStopped) {
      const messages = [{ partition: this.partition, value: `${this.partition}:${this.acked}` }];
      await this.#producer.send({ topic: this.#topic, acks: -1, messages });
      this.acked++;
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    await this.#producer.disconnect();
  }

  /** What a reader of its partition must find, each once and in this order. */
  get written(): string[] {
    return Array.from({ length: this.acked }, (_, n) => `${this.partition}:${n}`);
  }
}
