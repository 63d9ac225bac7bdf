import type { BrokerId } from "#base/ids.ts";
import type { Metrics } from "#base/metrics.ts";
import type { BrokersView } from "./cluster-view.ts";

const LOCALITIES = ["same", "other", "unknown"] as const;

export interface ByteCounter {
  bytes: number;
}

/** The bytes that this broker has exchanged with one kind of peer, by whether the peer is in this broker's rack. */
export class RackTraffic {
  readonly same: ByteCounter = { bytes: 0 };
  readonly other: ByteCounter = { bytes: 0 };
  /** This broker or the peer has no rack. */
  readonly unknown: ByteCounter = { bytes: 0 };
  readonly #me: BrokerId;
  readonly #brokers: Pick<BrokersView, "broker">;

  constructor(me: BrokerId, brokers: Pick<BrokersView, "broker">) {
    this.#me = me;
    this.#brokers = brokers;
  }

  /** Do not keep the result for a whole connection: the operator sets and changes racks while brokers run. */
  ofRack(rack: string | null): ByteCounter {
    if (rack === null) return this.unknown;
    const ownRack = this.#rackOf(this.#me);
    if (ownRack === null) return this.unknown;
    return rack === ownRack ? this.same : this.other;
  }

  addForBroker(peer: BrokerId, bytes: number): void {
    this.ofRack(this.#rackOf(peer)).bytes += bytes;
  }

  #rackOf(broker: BrokerId): string | null {
    return this.#brokers.broker(broker)?.rack ?? null;
  }
}

export function addRackMetrics(metrics: Metrics, traffics: Record<"fetch" | "replication", RackTraffic>): void {
  metrics.countersOf(
    "tidemark_rack_bytes_total",
    "Bytes exchanged with consumers and followers, without TLS and TCP overhead, by rack: same, other or unknown.",
    () =>
      Object.entries(traffics).flatMap(([traffic, counters]) =>
        LOCALITIES.map((locality) => ({ labels: { traffic, locality }, value: counters[locality].bytes })),
      ),
  );
}
