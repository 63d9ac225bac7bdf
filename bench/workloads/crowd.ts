import { openConnection } from "../../test/harness/protocol/access.ts";
import type { Connection } from "../../test/harness/protocol/connection.ts";
import { metadata } from "../../test/harness/protocol/requests.ts";
import type { RunningBroker } from "../../test/harness/systems/system.ts";

/** Kafka's `socket.listen.backlog.size`: further ones would have to dial again. */
const AT_ONCE = 50;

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
    const connection = await openConnection(this.#broker);
    await metadata(connection, null);
    return connection;
  }
}
