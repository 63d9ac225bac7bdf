import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { openConnection } from "../protocol/access.ts";
import { ask } from "../protocol/ask.ts";
import { Connection } from "../protocol/connection.ts";
import { nowMs, sleep } from "../measurement/machine.ts";
import { produce, recordBatch } from "../protocol/requests.ts";
import { anyOf, type Running, type RunningBroker, until } from "../systems/system.ts";
import { tidemarkSystem } from "../systems/tidemark-system.ts";
import { batchRequests, batchTopics } from "./batch-requests.ts";
import { httpRequests } from "./http-requests.ts";
import { type Generated, kafkaRequests, TOPIC } from "./kafka-requests.ts";

/** Half of the default pod's memory limit. */
const HEAP_MEBIBYTES = 256;
const PROBE_PAUSE_MS = 5;
const RESPONSE_MS_MAX = 60_000;
const API_VERSIONS = { apiKey: 18, version: 0, hasTags: false, body: Buffer.alloc(0) };

/** What one generated request did to the broker and to another client. */
export interface Outcome {
  readonly name: string;
  /** Size of the response; 0 when the broker closed the connection instead. */
  readonly responseBytes: number;
  readonly tookMs: number;
  /** The longest round trip of another client's ApiVersions requests meanwhile. */
  readonly stallMs: number;
  /** The most CPU time of the broker's event loop within one round trip. Other load on the machine does not count. */
  readonly stallCpuMs: number;
}

/** One broker with the heap of a default pod, with an authorizer, the HTTP API and all coordinators. */
export class LimitedBroker {
  readonly #running: Running;
  readonly #broker: RunningBroker;
  readonly #other: Connection;
  #topicId = "";

  private constructor(running: Running, other: Connection) {
    this.#running = running;
    this.#broker = running.brokers[0]!;
    this.#other = other;
  }

  /** @param isPackaged  runs the bundle that the image has, which needs less memory than a checkout. */
  static async start(folder: string, { isPackaged = false } = {}): Promise<LimitedBroker> {
    const config = { "auto.create.topics.enable": "false", "group.initial.rebalance.delay.ms": "0" };
    const options = { brokers: 1, heapMebibytes: HEAP_MEBIBYTES, restartsBrokers: false, servesHttp: true };
    const running = await tidemarkSystem.start(folder, {
      ...options,
      config,
      hasAuthorizer: true,
      isAlone: isPackaged,
    });
    try {
      const broker = new LimitedBroker(running, await openConnection(running.brokers[0]!));
      await broker.#prepare();
      return broker;
    } catch (error) {
      await running.stop();
      throw error;
    }
  }

  /** Batches come first: the other requests leave state behind, which then shares the heap with the rest. */
  requests(): Generated[] {
    return [...batchRequests(), ...httpRequests(), ...kafkaRequests(this.#topicId)];
  }

  /** The greatest resident memory of the broker since its start. */
  get peakBytes(): number {
    return Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${this.#broker.pid}/status`, "utf8"))?.[1]) * 1024;
  }

  /** Sends the request on `copies` connections at once. Rejects when the broker has exited or does not respond. */
  async send(request: Generated, copies = 1): Promise<Outcome> {
    const chunks = request.bytes();
    const startMs = nowMs();
    const worst = { stallMs: 0, stallCpuMs: 0 };
    const exchanges = Promise.all(Array.from({ length: copies }, () => this.#exchange(request, chunks)));
    const progress = { isOver: false };
    const ended = exchanges.finally(() => (progress.isOver = true)).catch(() => {});
    try {
      // One more round trip after the response shows that the broker has survived.
      for (let isLast = false; !isLast;) {
        isLast = progress.isOver;
        const [cpuMs, sentMs] = [this.#loopCpuMs(), nowMs()];
        await this.#other.request(API_VERSIONS);
        worst.stallMs = Math.max(worst.stallMs, nowMs() - sentMs);
        worst.stallCpuMs = Math.max(worst.stallCpuMs, this.#loopCpuMs() - cpuMs);
        if (!isLast) await Promise.race([sleep(PROBE_PAUSE_MS), ended]);
      }
      return { name: request.name, responseBytes: Math.min(...(await exchanges)), tookMs: nowMs() - startMs, ...worst };
    } catch (cause) {
      throw new Error(`the broker did not survive or did not respond to ${request.name}`, { cause });
    }
  }

  async stop(): Promise<void> {
    this.#other.close();
    await this.#running.stop();
  }

  #loopCpuMs(): number {
    const { pid } = this.#broker;
    return Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, "utf8"), 10) / 1e6;
  }

  /** Resolves to the size of the response, which is read and dropped. */
  async #exchange({ port }: Generated, chunks: readonly Uint8Array[]): Promise<number> {
    const { host, httpUrl = "", access } = this.#broker;
    const socket = connect(port === "kafka" ? this.#broker.port : Number(new URL(httpUrl).port), host);
    if (port === "kafka") {
      await access?.user?.logIn(new Connection(this.#broker, () => socket));
      socket.removeAllListeners("data");
    }
    let [received, expected] = [0, Number.POSITIVE_INFINITY];
    return new Promise((resolve, reject) => {
      socket.setTimeout(RESPONSE_MS_MAX, () => {
        reject(new Error("no response in time"));
        socket.destroy();
      });
      socket.on("data", (chunk: Buffer) => {
        if (received === 0 && port === "kafka") expected = 4 + chunk.readInt32BE(0);
        received += chunk.length;
        if (received >= expected) socket.destroy();
      });
      // A broker that rejects a request may close before it has read all of it.
      socket.on("error", () => {}).on("close", () => resolve(received));
      for (const [index, chunk] of chunks.entries()) {
        socket.write(chunk);
        if (port === "http" && index === 0) socket.write(`authorization: ${access?.authorization}\r\n`);
      }
    });
  }

  async #prepare(): Promise<void> {
    const topics = Object.entries({ [TOPIC]: {}, ...batchTopics }).map(([name, config]) => {
      const configs = Object.entries<string>(config).map(([key, value]) => ({ name: key, value }));
      return { name, numPartitions: 4, replicationFactor: 1, assignments: [], configs };
    });
    await ask(this.#other, createTopics, 7, { topics, timeoutMs: 30_000, validateOnly: false });
    const wait = { limitMs: 60_000, hasExited: anyOf([this.#broker.pid]) };
    // A stream of events would wait for its first record for ever.
    const batch = recordBatch({ count: 1, valueBytes: 1, timestampMs: Date.now() });
    await until(
      "a leader",
      async () => (await produce(this.#other, { topic: TOPIC, partition: 0, batch })) === 0,
      wait,
    );
    const asked = { topics: [{ name: TOPIC }], includeTopicAuthorizedOperations: false };
    this.#topicId = (await ask(this.#other, metadata, 12, asked as never)).topics[0]!.topicId;
    const shareKey = `${TOPIC}:${Buffer.from(this.#topicId, "hex").toString("base64url")}:0`;
    for (const [keyType, key] of [TOPIC, TOPIC, shareKey].entries()) {
      await until(
        "a coordinator",
        async () => {
          const { coordinators } = await ask(this.#other, findCoordinator, 6, {
            keyType,
            coordinatorKeys: [key],
          } as never);
          return coordinators[0]?.errorCode === 0;
        },
        wait,
      );
    }
  }
}
