import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { Kafka, logLevel } from "kafkajs";
import { Lane as NodeLane } from "../../harness/clients/lane.ts";
import { until } from "../../harness/kubernetes/shell.ts";
import type { SocketRequest } from "../../../examples/demo/wire-tap.ts";
import { type Credentials, settingsOf } from "./secured-client.ts";

const RETRY = { initialRetryTime: 20, maxRetryTime: 250, factor: 0.2, multiplier: 1.5, retries: 2000 };
const ACKS_TO_GO_ON = 30;

export interface Timing {
  /** The pause between two records of one partition, which is also the precision of the measured gaps. */
  readonly paceMs: number;
  /** A request without a response for this long is sent again, over a new connection. */
  readonly silenceMsMax: number;
}

const PRECISE: Timing = { paceMs: 10, silenceMsMax: 1000 };
/** For long scenarios with many brokers, which measure no failover. */
export const LIGHT: Timing = { paceMs: 200, silenceMsMax: 10_000 };

export interface LoadTarget {
  readonly bootstrap: string;
  readonly topic: string;
  readonly partitions: number;
  /** For TLS and SCRAM. The Java producers use neither this nor `timing`. */
  readonly credentials?: Credentials;
  readonly timing?: Timing;
}

export interface LoadFigures {
  readonly acked: number;
  /** The longest time between two consecutive acks of one partition. */
  readonly gapMsMax: number;
}

/**
 * A machine that is lost answers nothing at all. kafkajs would keep the connection, and ask it again and again who the
 * leaders are now; other clients close it, and so do these.
 */
function socketThatGivesUp({ host, port, onConnect }: SocketRequest, target: LoadTarget): Socket {
  const { credentials, timing = PRECISE } = target;
  const address = { host, port, noDelay: true };
  const socket: Socket =
    credentials === undefined
      ? connect(address, onConnect)
      : connectTls({ ...address, ca: credentials.ca, servername: host }, onConnect);
  const write = socket.write.bind(socket) as (...args: unknown[]) => boolean;
  let silence: NodeJS.Timeout | undefined;
  const giveUp = (): void => void socket.destroy(new Error(`${host} does not answer`));
  socket.write = ((...args: unknown[]) => {
    silence ??= setTimeout(giveUp, timing.silenceMsMax);
    return write(...args);
  }) as typeof socket.write;
  socket.on("data", () => {
    clearTimeout(silence);
    silence = undefined;
  });
  socket.once("close", () => clearTimeout(silence));
  return socket;
}

/** Writes 0, 1, 2, … to one partition. */
export interface Lane {
  readonly partition: number;
  /** Places below this one were acknowledged. */
  readonly acked: number;
  /** Why it has given up; "" while it has not. */
  readonly fault: string;
  /** The longest time between two acknowledgements; silence that still lasts counts too. */
  readonly gapMsNow: number;
  forgetGaps(): void;
  /** After all that was sent is acknowledged. */
  stop(): Promise<void>;
}

async function startNodeLane(partition: number, target: LoadTarget): Promise<Lane> {
  const { bootstrap, topic, credentials, timing = PRECISE } = target;
  const kafka = new Kafka({
    ...settingsOf(credentials),
    brokers: bootstrap.split(","),
    clientId: `load-${partition}`,
    logLevel: logLevel.NOTHING,
    connectionTimeout: timing.silenceMsMax / 2,
    socketFactory: ((request: SocketRequest) => socketThatGivesUp(request, target)) as never,
    retry: RETRY,
  });
  const producer = kafka.producer({
    idempotent: true,
    maxInFlightRequests: 1,
    allowAutoTopicCreation: false,
    metadataMaxAge: 60_000,
    retry: RETRY,
  });
  const lane = new NodeLane(producer, { topic, partition, paceMs: timing.paceMs, hasHeader: true });
  // KafkaJS does not retry every connection that times out while it gets its producer id.
  await until(`the producer of partition ${partition} connects`, () => lane.start().then(() => true));
  return lane;
}

const nodeLanes = (target: LoadTarget): Promise<Lane[]> =>
  Promise.all(Array.from({ length: target.partitions }, (_, partition) => startNodeLane(partition, target)));

/** Producers that write to every partition of a topic, without a pause, whatever happens to the cluster. */
export class Load {
  readonly target: LoadTarget;
  readonly #lanes: readonly Lane[];

  private constructor(target: LoadTarget, lanes: readonly Lane[]) {
    this.target = target;
    this.#lanes = lanes;
  }

  static async start(target: LoadTarget, open: (target: LoadTarget) => Promise<Lane[]> = nodeLanes): Promise<Load> {
    const load = new Load(target, await open(target));
    await load.goesOn();
    load.forgetGaps();
    return load;
  }

  /** Waits until every partition has taken some more records; throws when a producer has given up. */
  async goesOn(limitMs = 90_000): Promise<void> {
    const from = this.#lanes.map(({ acked }) => acked);
    const fault = (): string => this.#lanes.find((lane) => lane.fault !== "")?.fault ?? "";
    const isOn = (): boolean => this.#lanes.every(({ acked }, at) => acked >= (from[at] ?? 0) + ACKS_TO_GO_ON);
    const silent = (): string =>
      this.#lanes
        .filter(({ acked }, at) => acked < (from[at] ?? 0) + ACKS_TO_GO_ON)
        .map(({ partition }) => partition)
        .join(", ");
    const goes = (): boolean => {
      if (fault() !== "" || isOn()) return true;
      throw new Error(`partitions ${silent()} wait`);
    };
    await until(`producers of ${this.target.topic} go on`, goes, { limitMs, stepMs: 20 });
    if (fault() !== "") throw new Error(`a producer gave up: ${fault()}`);
  }

  forgetGaps(): void {
    for (const lane of this.#lanes) lane.forgetGaps();
  }

  /** The longest silence of any partition so far. */
  gapMs(): number {
    return Math.max(...this.#lanes.map(({ gapMsNow }) => gapMsNow));
  }

  async stop(): Promise<LoadFigures> {
    const gapMsMax = this.gapMs();
    await Promise.all(this.#lanes.map((lane) => lane.stop()));
    return { acked: this.ackedOf().reduce((sum, acked) => sum + acked, 0), gapMsMax };
  }

  /** Acknowledged records by partition: places 0 up to this number were acknowledged, each once. */
  ackedOf(): readonly number[] {
    return this.#lanes.map(({ acked }) => acked);
  }
}
