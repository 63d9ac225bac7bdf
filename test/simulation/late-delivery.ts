import { KAFKA_PATH } from "#contract/internal-routes.ts";
import { writeTxnMarkers } from "#protocol/apis/27-write-txn-markers.ts";
import type { SimulatedCluster } from "./world/cluster.ts";
import type { Connection } from "./world/network.ts";
import type { SeededRandom } from "../harness/random.ts";
import type { StreamHalf } from "./world/stream.ts";

const TICK_MS = 100;
/** Per tick. A kernel that has retransmitted for seconds waits for seconds before its next attempt. */
const RETRANSMISSION_SHARE = 0.05;
/** Shares of the writes that stall. Few late markers meet an open transaction with the opposite outcome. */
const STALL_SHARES = { marker: 0.4, request: 0.01, stream: 0.0002 } as const;
const STALLS_MS = [300, 1000, 5000] as const;
/** A request's API key follows its size. */
const API_KEY_AT = 4;

/**
 * Delivers bytes between brokers and controllers long after their sender has closed the connection, or has exited.
 * The receiver then gets a request that the sender has given up, and possibly repeated on another connection.
 */
export class LateDelivery {
  readonly #cluster: SimulatedCluster;
  readonly #random: SeededRandom;
  #connections: Connection[] = [];
  #isOn = false;

  constructor(cluster: SimulatedCluster, random: SeededRandom) {
    this.#cluster = cluster;
    this.#random = random;
    const { onConnection } = cluster.network;
    cluster.network.onConnection = (connection) => {
      onConnection(connection);
      if (connection.path !== null) this.#watch(connection);
    };
  }

  start(): void {
    const { objectStore, oracle } = this.#cluster;
    // With backup, a remote segment that arrives after the deletion delay stays until its leader epoch ends (ADR 87).
    const mayStay = (operation: string, key: string): boolean =>
      operation === "put" && key.includes("/segments/") && oracle.facts.backupGenerations.size > 0;
    if (objectStore !== null) objectStore.isVeryLate = (operation, key) => !mayStay(operation, key);
    this.#isOn = true;
    this.#retransmit();
  }

  /** No further connection stalls. Bytes that are already delayed still arrive. */
  stop(): void {
    this.#isOn = false;
  }

  #watch(connection: Connection): void {
    this.#connections.push(connection);
    const { fromDialler, path } = connection;
    const { tap } = fromDialler;
    fromDialler.tap = (bytes) => {
      tap?.(bytes);
      if (this.#isOn && this.#random.chance(stallShareOf(path, bytes))) this.#stall(connection);
    };
  }

  /** The kernel of a closed end keeps retransmitting the bytes that a cut has held. */
  #retransmit(): void {
    if (!this.#isOn) return;
    this.#connections = this.#connections.filter((connection) => endsOf(connection).some((half) => !half.isClosed));
    for (const half of this.#connections.flatMap(endsOf)) {
      if (half.isClosed && half.hasBytesInFlight && this.#random.chance(RETRANSMISSION_SHARE)) half.arrive();
    }
    this.#cluster.scheduler.after(TICK_MS * 1000, null, () => this.#retransmit());
  }

  /** As behind a proxy, the sender loses one connection while its bytes are under way. No leader has to change. */
  #stall({ dialler, server, path, fromDialler }: Connection): void {
    const delayMs = Math.round(this.#random.pick(STALLS_MS) * (0.5 + this.#random.next()));
    this.#cluster.say(`fault ${path} from ${dialler.name} to ${server.name} stalls for ${delayMs} ms`);
    fromDialler.holdWrites(delayMs * 1000);
    this.#cluster.scheduler.after(this.#random.between(1, 20) * 1000, dialler, () => fromDialler.close());
  }
}

const endsOf = ({ fromDialler, fromServer }: Connection): StreamHalf[] => [fromDialler, fromServer];

function stallShareOf(path: Connection["path"], bytes: Uint8Array): number {
  if (path !== KAFKA_PATH) return STALL_SHARES.stream;
  const isMarker = bytes[API_KEY_AT] === 0 && bytes[API_KEY_AT + 1] === writeTxnMarkers.key;
  return isMarker ? STALL_SHARES.marker : STALL_SHARES.request;
}
