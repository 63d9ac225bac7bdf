import { connect } from "node:net";
import { openConnection } from "../protocol/access.ts";
import { Connection } from "../protocol/connection.ts";
import { metadata } from "../protocol/requests.ts";
import type { RunningBroker } from "../systems/system.ts";

/** Kafka's `socket.listen.backlog.size`: further ones would have to dial again. */
const AT_ONCE = 50;
/** Linux has 28,000 ports for connections from one address to another. */
const FROM_ONE_ADDRESS = 20_000;

/** Many connections to one broker, each of which has made a request. */
export class Crowd {
  readonly connections: Connection[] = [];
  readonly #broker: RunningBroker;

  constructor(broker: RunningBroker) {
    this.#broker = broker;
  }

  /** Opens or closes connections until there are so many. @throws Error when the broker has closed one */
  async resize(count: number): Promise<void> {
    const { connections } = this;
    if (!connections.every(({ isOpen }) => isOpen)) throw new Error("the broker has closed idle connections");
    for (const connection of connections.splice(count)) connection.close();
    while (connections.length < count) {
      const some = Array.from({ length: Math.min(AT_ONCE, count - connections.length) }, () => this.#open());
      connections.push(...(await Promise.all(some)));
    }
  }

  async #open(): Promise<Connection> {
    const { host, port } = this.#broker;
    const further = Math.floor(this.connections.length / FROM_ONE_ADDRESS);
    const dial = () => connect({ host, port, localAddress: `127.0.0.${1 + further}` });
    const connection = further === 0 ? await openConnection(this.#broker) : new Connection(this.#broker, dial);
    await metadata(connection, null);
    return connection;
  }
}
