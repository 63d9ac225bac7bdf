import { inspect, isDeepStrictEqual } from "node:util";
import { type Admin, Kafka, type KafkaConfig, logLevel, type Message, Partitioners } from "kafkajs";
import { readTopic } from "../../../examples/demo/reader.ts";
import { Lane } from "../../harness/clients/lane.ts";
import { withAdmin } from "../../harness/clients/with-admin.ts";
import { until } from "../../harness/kubernetes/shell.ts";
import { securityOf } from "./checker.ts";
import { Load } from "./load.ts";
import { type Credentials, settingsOf } from "./secured-client.ts";

const RETRY = { initialRetryTime: 100, maxRetryTime: 1000, retries: 100 };
const PACE_MS = 100;
/** KafkaJS's texts for NOT_LEADER_OR_FOLLOWER and LEADER_NOT_AVAILABLE. A busy machine can cause a leader change. */
const LEADER_CHANGE = /is not the leader|leadership election/;

/** Whether `error`, or an error inside it, has the name of this Kafka error code. */
const hasCode = (error: unknown, code: string): boolean => inspect(error, { depth: 8 }).includes(code);

/** Returns false if `request` succeeds, and true if it fails with this Kafka error code. Throws any other error. */
export async function isRejected(code: string, request: Promise<unknown>): Promise<boolean> {
  try {
    await request;
    return false;
  } catch (error) {
    if (hasCode(error, code)) return true;
    throw error;
  }
}

/** The Kafka clients of one user. Unless a method says otherwise, it retries no request. */
export class TeamClient {
  readonly bootstrap: string;
  readonly credentials: Credentials;

  constructor(bootstrap: string, credentials: Credentials) {
    this.bootstrap = bootstrap;
    this.credentials = credentials;
  }

  #kafka(config: Partial<KafkaConfig> = {}): Kafka {
    return new Kafka({
      ...settingsOf(this.credentials),
      brokers: this.bootstrap.split(","),
      logLevel: logLevel.NOTHING,
      connectionTimeout: 10_000,
      retry: { retries: 0 },
      ...config,
    });
  }

  admin<T>(use: (admin: Admin) => Promise<T>): Promise<T> {
    return withAdmin(this.#kafka(), use);
  }

  async write(topic: string, messages: Message[]): Promise<void> {
    const createPartitioner = Partitioners.DefaultPartitioner;
    const producer = this.#kafka().producer({
      allowAutoTopicCreation: false,
      createPartitioner,
      retry: { retries: 0 },
    });
    try {
      await producer.connect();
      await producer.send({ topic, acks: -1, messages });
    } finally {
      await producer.disconnect();
    }
  }

  /** The values of a topic without transactions; null if the broker denies the access. */
  async read(topic: string): Promise<string[] | null> {
    const values: string[] = [];
    const target = { bootstrap: this.bootstrap, topic, security: securityOf(this.credentials) };
    const reading = readTopic(target, ({ value }) => values.push(value.toString()));
    return (await isRejected("TOPIC_AUTHORIZATION_FAILED", reading)) ? null : values;
  }

  /** Consumes committed records in a new group, with retries, until their values are `expected`, in any order. */
  async expectCommitted({ topic, groupId }: { topic: string; groupId: string }, expected: string[]): Promise<void> {
    const consumer = this.#kafka({ retry: RETRY }).consumer({ groupId, maxWaitTimeInMs: 500, retry: RETRY });
    const values: string[] = [];
    let crash = "";
    consumer.on(consumer.events.CRASH, ({ payload }) => (crash = `; the consumer crashed: ${payload.error.message}`));
    const areRead = (): boolean => {
      if (isDeepStrictEqual(values.toSorted(), expected.toSorted())) return true;
      const missing = expected.filter((value) => !values.includes(value));
      const extra = values.filter((value, index) => !expected.includes(value) || values.indexOf(value) < index);
      throw new Error(`${missing.length} are missing; unexpected or repeated: [${extra.slice(0, 5)}]${crash}`);
    };
    try {
      await consumer.connect();
      await consumer.subscribe({ topic, fromBeginning: true });
      await consumer.run({ eachMessage: async ({ message }) => void values.push(String(message.value)) });
      await until(`${topic} has ${expected.length} committed records`, areRead, { limitMs: 120_000 });
    } finally {
      await consumer.disconnect();
    }
  }

  /** Starts idempotent producers. They retry, so `errors` collects every failed attempt, except at a leader change. */
  async startLoad(topic: string, partitions: number): Promise<{ load: Load; errors: ReadonlySet<string> }> {
    const errors = new Set<string>();
    const kafka = this.#kafka({
      retry: RETRY,
      logLevel: logLevel.ERROR,
      logCreator:
        () =>
        ({ log }) => {
          const text = `${log.message} ${log["error"] ?? ""}`.trim();
          if (!LEADER_CHANGE.test(text)) errors.add(text);
        },
    });
    const startLane = async (partition: number): Promise<Lane> => {
      const settings = { idempotent: true, maxInFlightRequests: 1, allowAutoTopicCreation: false, retry: RETRY };
      const lane = new Lane(kafka.producer(settings), { topic, partition, paceMs: PACE_MS, hasHeader: true });
      await until(`the producer of ${topic}-${partition} connects`, () => lane.start().then(() => true));
      return lane;
    };
    const open = async (): Promise<Lane[]> => {
      const lanes = await Promise.all(Array.from({ length: partitions }, (_, partition) => startLane(partition)));
      // In a new cluster, the first request for a producer id may have to be repeated.
      for (const error of errors) if (!/Produce\b|send messages/.test(error)) errors.delete(error);
      return lanes;
    };
    const { bootstrap, credentials } = this;
    return { load: await Load.start({ bootstrap, topic, partitions, credentials }, open), errors };
  }
}
