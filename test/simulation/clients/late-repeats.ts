import type { ClusterClient } from "./cluster-client.ts";
import type { KafkaConnection } from "./connection.ts";
import { type Place, Routes } from "./routes.ts";

/** How long a repeated request is on its way: longer, at times, than its transaction lives. */
const DELAYS_MS = [5, 100, 1000, 5000] as const;

/**
 * A network that brings requests a second time, when nobody waits for them any more. In version 2 of the protocol that
 * changes nothing: each transaction has an epoch of its own. In version 1 such a request may end the next transaction.
 */
export class LateRepeats {
  readonly #client: ClusterClient;
  readonly #routes: Routes;
  readonly #onRepeated: () => void;

  constructor(client: ClusterClient, onRepeated: () => void) {
    this.#client = client;
    this.#routes = new Routes(client);
    this.#onRepeated = onRepeated;
  }

  add(place: Place, send: (connection: KafkaConnection) => Promise<unknown>): void {
    const { random, process } = this.#client;
    const delayMs = random.pick(DELAYS_MS) * (0.5 + random.next());
    process.clock.after(delayMs, () => void this.#repeat(place, send));
  }

  async #repeat(place: Place, send: (connection: KafkaConnection) => Promise<unknown>): Promise<void> {
    const connection = await this.#routes.to(place);
    if (connection === null) return;
    this.#onRepeated();
    await send(connection);
  }
}
