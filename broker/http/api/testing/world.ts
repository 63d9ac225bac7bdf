import { connect, type Socket } from "node:net";
import type { ApiListener } from "#adapters/api-listener.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { Peers } from "../../../peers/peers.ts";
import type { FakeReplica } from "../../../testing/fake-replica.ts";
import { TestBroker } from "../../../testing/test-broker.ts";
import { HttpApi } from "../http-api.ts";

const NO_NETWORK = { exchange: async () => ({ kind: "unreachable", reason: "there is none" }) } as never;

/** One broker's API on a real port, over partitions and a clock that the test moves. */
export class World {
  readonly broker: TestBroker;
  readonly replica: FakeReplica;
  readonly api: HttpApi;
  readonly sockets: Socket[] = [];
  isServing = true;
  isOver = false;
  listener!: ApiListener;

  constructor(heapLimitBytes?: number) {
    this.broker = new TestBroker(heapLimitBytes === undefined ? {} : { heapLimitBytes });
    this.replica = this.broker.addTopic({ name: "orders", id: 1 })[0]!;
    const { context: broker } = this.broker;
    this.api = new HttpApi({
      broker,
      peers: new Peers(NO_NETWORK, { broker, onBug: (error) => this.broker.bugs.push(error) }),
      clock: broker.clock,
      random: { next: () => 0, id: () => "" },
      metrics: this.broker.metrics,
      logger: broker.logger,
      callers: { authentication: null, access: null, mustLogIn: false },
      isServing: () => this.isServing,
      onBug: (error) => this.broker.bugs.push(error),
    });
  }

  get url(): string {
    return `http://127.0.0.1:${this.listener.address.port}`;
  }

  append(...values: string[]): void {
    this.replica.append(buildBatch(values.map((value) => ({ value, timestamp: 1 }))));
    this.replica.commit();
  }

  /** A client that says one thing and takes what comes. */
  open(path: string): { readonly socket: Socket; text: string; isClosed: boolean } {
    const socket = connect(this.listener.address.port, "127.0.0.1");
    const client = { socket, text: "", isClosed: false };
    this.sockets.push(socket);
    socket.on("data", (chunk) => (client.text += chunk.toString("utf8")));
    socket.on("close", () => (client.isClosed = true)).on("error", () => {});
    socket.write(`GET ${path} HTTP/1.1\r\nhost: 127.0.0.1:${this.listener.address.port}\r\n\r\n`);
    return client;
  }

  /** Lets time pass, and sockets have their turns, until `condition` holds. */
  async until(condition: () => boolean, stepMs = 10): Promise<void> {
    while (!condition()) {
      if (this.isOver) throw new Error("the test is over");
      await this.broker.clock.advance(stepMs);
      await settle();
    }
  }

  counted(name: string): number {
    const family = this.broker.metrics.read().find((one) => one.name === name);
    return [...(family?.samples ?? [])].reduce((sum, { value }) => sum + value, 0);
  }
}
