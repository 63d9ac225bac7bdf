import { freePorts } from "#adapters/free-port.ts";
import { type HttpServer, serveHttp } from "#adapters/http-network.ts";
import { nodeClock } from "#adapters/node-clock.ts";
import { nodeRandom } from "#adapters/node-random.ts";
import type { StartTls } from "#adapters/tcp-listener.ts";
import { every, sleep, type Timer } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerEpoch, type BrokerId, FIRST_OFFSET, type Incarnation, NO_EPOCH } from "#base/ids.ts";
import { encodeLine } from "#base/json-lines.ts";
import { LineCutter } from "#base/line-cutter.ts";
import { AdaptiveTimeout } from "#base/adaptive-timeout.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import { HEARTBEAT_INTERVAL_MS, type Registration, type ToController } from "#contract/control.ts";
import { CONTROL_PATH } from "#contract/internal-routes.ts";
import { inRowPieces } from "#contract/row-pieces.ts";
import type { MetadataVersion } from "#contract/rows.ts";
import type { Address, ByteStream, Network } from "#ports/network.ts";
import { AdminCalls } from "../../../broker/control/admin-calls.ts";
import { OPERATOR_REDIAL_MS_MAX, overloadDelayMs } from "../../../broker/control/operator-redial.ts";
import { parseAnnouncement, parseRedirect } from "../../../broker/control/parse.ts";
import { registrationOf } from "../../../controller/machine/testing/registration.ts";
import { until } from "../kubernetes/shell.ts";
import type { Head, SharedImage } from "./shared-image.ts";

/* As a real broker has them. */
const DIAL_TIMEOUT_MS = 1000;
const REDIAL_MS_MIN = 20;
const REGISTER_TIMEOUT_MS = 2000;

/** What the played brokers of one cluster share. */
export interface Stage {
  readonly host: string;
  readonly network: Network;
  readonly startTls: StartTls | undefined;
  readonly metadata: SharedImage;
  /** The operators' Service, with the cluster's path. */
  service(): Address;
}

/**
 * What a controller sees of a broker: a control stream with heartbeats, and an HTTP port that answers probes. It has no
 * records, so it is ready for every hand-over at once.
 */
export class PlayedBroker {
  readonly id: BrokerId;
  /** Of the metadata that has reached it. It outlives a restart, as on a disk. */
  version: MetadataVersion | null = null;
  receivedBytes = 0;
  /** Of the process that runs; null while none does. */
  incarnation: Incarnation | null = null;
  readonly #stage: Stage;
  readonly #calls = new AdminCalls(nodeClock);
  readonly #timeout = new AdaptiveTimeout(nodeClock);
  #http: HttpServer | null = null;
  #heart: Timer | null = null;
  #stream: ByteStream | null = null;
  #session: { readonly epoch: BrokerEpoch; readonly timeoutMs: number } | null = null;
  /** Where an operator has said that the controller is. */
  #controller: Address | null = null;
  #clusterId = "";
  #writer: string | undefined;
  /** Counted in ticks: while this process works for the other brokers, a real broker would read its stream. */
  #silenceMs = 0;
  #mayStop = false;
  #predecessors: Registration["predecessors"] = [];
  #dialNow: () => void = () => {};

  constructor(id: BrokerId, stage: Stage) {
    this.id = id;
    this.#stage = stage;
  }

  get isRegistered(): boolean {
    return this.#session !== null;
  }

  /** Begins a new process, which dials until it is registered. */
  async start(): Promise<void> {
    const incarnation = nodeRandom.id() as Incarnation;
    const [port = 0] = await freePorts(this.#stage.host, 1);
    this.#http = await serveHttp({
      host: this.#stage.host,
      port,
      guard: () => null,
      startTls: this.#stage.startTls,
      fallback: (_, response) => void response.writeHead(404).end(),
      exchanges: {
        incarnation,
        onExchange: (_path, _accept, refuse) => refuse(404, "a played broker has no records"),
        onPost: async (_path, body) => this.#onAnnouncement(body),
      },
    });
    this.incarnation = incarnation;
    this.#heart = every(nodeClock, HEARTBEAT_INTERVAL_MS, () => this.#tick());
    const http = { host: this.#stage.host, port, tls: this.#stage.startTls !== undefined };
    // As long as in a pod, since the store keeps them.
    const host = `played-broker-${this.id}.played-brokers.default.svc.cluster.local`;
    const endpoints = [{ listener: "internal", host, port: 9092 }];
    void this.#run(registrationOf(this.id, { incarnation, http, endpoints, predecessors: this.#predecessors }));
    this.#predecessors = [...this.#predecessors, { incarnation, hasPageCache: true }];
  }

  /** As by kill -9: the stream breaks, and the port refuses. */
  async die(): Promise<void> {
    this.incarnation = null;
    this.#session = null;
    this.#heart?.cancel();
    this.#stream?.destroy();
    await this.#http?.close();
  }

  /** As by SIGTERM: it hands over what it leads first. */
  async stop(): Promise<void> {
    this.#mayStop = false;
    const mayStop = (): boolean => {
      this.send({ type: "shutdownWish" });
      return this.#mayStop;
    };
    await until(`broker ${this.id} may stop`, mayStop, { stepMs: 20 });
    await this.die();
  }

  /** Without a session the message is dropped. */
  send(message: ToController): void {
    if (this.isRegistered) this.#stream?.write(encodeLine(message));
  }

  async admin(request: AdminRequest): Promise<AdminResponse> {
    const session = this.#session;
    const response = await this.#calls.ask(request, (call) => this.send(call));
    if (response.kind !== "failed" || response.isMoving !== true) return response;
    await until("the controller has moved", () => this.isRegistered && this.#session !== session, { stepMs: 20 });
    return this.admin(request);
  }

  async #run(registration: Registration): Promise<void> {
    let redialMs = REDIAL_MS_MIN;
    while (this.incarnation === registration.incarnation) {
      const address = this.#controller ?? this.#stage.service();
      this.#controller = null;
      const startMs = performance.now();
      const result = await this.#timeout.attempt(DIAL_TIMEOUT_MS, (limit) =>
        this.#stage.network.exchange(address, CONTROL_PATH, limit),
      );
      if (result.kind === "refused") this.#controller ??= parseRedirect(result.text);
      if (result.kind === "accepted") await this.#serve(result.stream, registration);
      redialMs = result.kind === "accepted" ? REDIAL_MS_MIN : Math.min(2 * redialMs, OPERATOR_REDIAL_MS_MAX);
      const isRejected = result.kind === "refused" && this.#controller === null && this.#clusterId !== "";
      const delayMs = Math.max(redialMs, isRejected ? overloadDelayMs(performance.now() - startMs) : 0);
      const announced = new Promise<void>((resolve) => {
        this.#dialNow = resolve;
      });
      await Promise.race([announced, sleep(nodeClock, delayMs)]);
    }
  }

  /** Resolves when the stream has ended. */
  async #serve(stream: ByteStream, registration: Registration): Promise<void> {
    if (this.incarnation !== registration.incarnation) return stream.destroy();
    const lines = new LineCutter();
    const read = this.#stage.metadata.reader();
    this.#stream = stream;
    this.#silenceMs = 0;
    stream.onData = (chunk) => {
      this.#silenceMs = 0;
      this.receivedBytes += chunk.length;
      for (const line of lines.push(chunk)) this.#act(read(line));
    };
    stream.write(
      encodeLine({
        ...registration,
        clusterId: this.#clusterId,
        metadataVersion: this.version,
        metadataWriter: this.#writer,
      }),
    );
    await new Promise<void>((resolve) => {
      stream.onClose = resolve;
    });
    if (this.#stream !== stream) return;
    this.#stream = null;
    this.#session = null;
    this.#calls.fail(kafkaErrors.REQUEST_TIMED_OUT, "the control stream broke");
  }

  #act(message: Head): void {
    if (message.type === "registered") {
      this.#session = { epoch: message.brokerEpoch, timeoutMs: message.sessionTimeoutMs };
      this.#clusterId = message.clusterId;
      this.#writer = message.writer;
    }
    if (message.type === "registered" || message.type === "delta") this.version = message.version;
    else if (message.type === "handOver") this.send({ ...message, type: "handOverReady", isReady: true });
    else if (message.type === "queryMetadata") this.#report();
    else if (message.type === "queryLogEnds") {
      const ends = message.partitions.map((name) => ({ ...name, lastEpoch: NO_EPOCH, logEnd: FIRST_OFFSET }));
      this.send({ type: "logEnds", query: message.query, ends });
    } else if (message.type === "shutdownReady") this.#mayStop = true;
    else if (message.type === "adminAnswer") this.#calls.onAnswer(message);
  }

  #report(): void {
    const { version, rows } = this.#stage.metadata.image.asUpdate();
    const report = { type: "metadataReport", version, rows };
    for (const line of inRowPieces(report)) this.#stream?.write(encodeLine(line));
  }

  #onAnnouncement(body: unknown): { status: number; body: unknown } {
    const announcement = parseAnnouncement(body);
    if (announcement === null) return { status: 400, body: {} };
    this.#controller = announcement.http;
    if (this.isRegistered && announcement.controllerEpoch !== this.version?.controllerEpoch) this.#stream?.destroy();
    this.#dialNow();
    return { status: 200, body: { incarnation: this.incarnation } };
  }

  #tick(): void {
    const session = this.#session;
    const silenceMsMax = session?.timeoutMs ?? this.#timeout.stretch(REGISTER_TIMEOUT_MS);
    this.#silenceMs += HEARTBEAT_INTERVAL_MS;
    if (this.#silenceMs > silenceMsMax) this.#stream?.destroy();
    else if (session !== null) this.send({ type: "heartbeat", brokerEpoch: session.epoch, applied: this.version });
  }
}
