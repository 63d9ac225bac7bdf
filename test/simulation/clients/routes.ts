import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import type { ClusterClient } from "./cluster-client.ts";
import type { KafkaConnection } from "./connection.ts";

const keyTypes = { group: 0, transaction: 1 } as const;

/** Whom a request is for. */
export type Place =
  | { readonly kind: keyof typeof keyTypes; readonly key: string }
  | { readonly kind: "leader"; readonly topic: string; readonly partition: number };

/** Finds leaders and coordinators for one client, and keeps the connections to coordinators. */
export class Routes {
  readonly #client: ClusterClient;
  readonly #coordinators = new Map<string, KafkaConnection>();

  constructor(client: ClusterClient) {
    this.#client = client;
  }

  /** Null while there is none; then it is to be asked for again. */
  async to(place: Place): Promise<KafkaConnection | null> {
    if (place.kind === "leader") {
      const view = this.#client.view(place.topic, place.partition);
      if (view !== undefined && view.leader >= 0) return this.#client.connection(view.leader);
      this.#client.refreshSoon();
      return null;
    }
    const name = `${place.kind}/${place.key}`;
    const known = this.#coordinators.get(name);
    if (known?.isOpen === true) return known;
    const found = await this.#find(place.key, keyTypes[place.kind]);
    if (found !== null) this.#coordinators.set(name, found);
    return found;
  }

  /** Whoever was asked is not, or no longer, responsible. */
  forget(place: Place): void {
    if (place.kind === "leader") return this.#client.refreshSoon();
    const name = `${place.kind}/${place.key}`;
    this.#coordinators.get(name)?.close();
    this.#coordinators.delete(name);
  }

  async #find(key: string, keyType: number): Promise<KafkaConnection | null> {
    const any = await this.#client.anyConnection();
    if (any === null) return null;
    const found = await any.ask(findCoordinator, 4, { key: "", keyType, coordinatorKeys: [key] });
    any.close();
    const coordinator = found?.coordinators[0];
    if (coordinator === undefined || coordinator.errorCode !== 0) return null;
    return this.#client.connectTo({ host: coordinator.host, port: coordinator.port });
  }
}
