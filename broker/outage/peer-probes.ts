import { assert } from "#base/assert.ts";
import type { BrokerId } from "#base/ids.ts";
import { PEER_VIEW_PATH } from "#contract/internal-routes.ts";
import { type BrokerRow, isNewer } from "#contract/rows.ts";
import type { Network } from "#ports/network.ts";
import type { MetadataImage } from "../control/metadata-image.ts";
import { PING_INTERVAL_MS } from "../replication/transport/keep-alive.ts";
import { isPeerViewResponse, type PeerView, type PeerViewRequest } from "./peer-view.ts";

/** In a large cluster, this many unreachable peers in a row stand for all peers. */
const UNREACHABLE_PEERS_MAX = 8;
/** However short the session timeout is, the wait for the next ping of an idle replication stream is not isolation. */
const SILENCE_MS_MIN = PING_INTERVAL_MS + 1000;

export interface PeerProbesOptions {
  readonly me: BrokerId;
  readonly clusterId: string;
  readonly sessionTimeoutMs: number;
  readonly image: MetadataImage;
  /** A peer has responded. */
  onResponse(): void;
}

/**
 * Probes the peers in turn during one absence of the controller. Times count from the controller's last message. A tick
 * starts at most one probe, because all brokers probe during a controller outage, and each probe opens a connection.
 */
export class PeerProbes {
  readonly #network: Pick<Network, "post">;
  readonly #options: PeerProbesOptions;
  /** The next peer to probe is the first. The metadata does not change without a controller. */
  readonly #peers: BrokerRow[];
  readonly #inFlight = new Set<BrokerId>();
  /** The peers whose probes have failed since the last contact with any peer. */
  readonly #unreachable = new Set<BrokerId>();
  #view: PeerView | null = null;
  #nowMs = 0;
  #contactAtMs = 0;
  #probeAtMs = 0;

  constructor(network: Pick<Network, "post">, options: PeerProbesOptions) {
    this.#network = network;
    this.#options = options;
    const { me, image } = options;
    const brokers = brokersToProbe(image, me);
    // Each broker starts with a different peer.
    this.#peers = [...brokers.filter(({ id }) => id > me), ...brokers.filter(({ id }) => id < me)];
  }

  /** The newest view of any peer; null while no peer has newer metadata than this broker. */
  get view(): PeerView | null {
    return this.#view;
  }

  /** The broker has had no contact with any peer for two session timeouts, and its probes have failed. */
  get isIsolated(): boolean {
    const required = Math.min(this.#peers.length, UNREACHABLE_PEERS_MAX);
    const silenceMs = this.#nowMs - this.#contactAtMs;
    const isSilent = silenceMs >= Math.max(2 * this.#options.sessionTimeoutMs, SILENCE_MS_MIN);
    return required > 0 && this.#unreachable.size >= required && isSilent;
  }

  /** Anything that was received from one of the probed peers is contact. */
  onReceivedFrom(broker: BrokerId, agoMs = 0): void {
    const atMs = this.#nowMs - agoMs;
    if (atMs < this.#contactAtMs || !this.#peers.some(({ id }) => id === broker)) return;
    this.#contactAtMs = atMs;
    this.#unreachable.clear();
  }

  tick(nowMs: number): void {
    this.#nowMs = nowMs;
    const next = this.#peers.findIndex(({ id }) => !this.#inFlight.has(id));
    if (nowMs < this.#probeAtMs || next < 0) return;
    const peer = this.#peers.splice(next, 1)[0]!;
    this.#peers.push(peer);
    void this.#probe(peer);
  }

  async #probe({ id, http }: BrokerRow): Promise<void> {
    const { me, clusterId, image, sessionTimeoutMs } = this.#options;
    assert(image.version !== null, "a broker probes its peers only after it has registered");
    const request: PeerViewRequest = { clusterId, broker: me, version: this.#view?.version ?? image.version };
    this.#inFlight.add(id);
    const reply = await this.#network.post(http, PEER_VIEW_PATH, request, { timeoutMs: sessionTimeoutMs });
    this.#inFlight.delete(id);
    const response = reply?.status === 200 && isPeerViewResponse(reply.body) ? reply.body : null;
    // A broker responds with 404 while it recovers its logs, which still shows that it is reachable.
    if (response === null && reply?.status !== 404) return void this.#unreachable.add(id);
    this.onReceivedFrom(id);
    // Leaders change only while there is a controller.
    if (response?.hasController !== true) this.#probeAtMs = this.#nowMs + sessionTimeoutMs;
    const view = response?.view ?? null;
    if (view !== null && isNewer(view.version, this.#view?.version ?? request.version)) this.#view = view;
    this.#options.onResponse();
  }
}

/**
 * The brokers of a node are cut off together, so their contact with each other proves nothing. With fewer than three
 * nodes it still counts, because the failure of one other node must not isolate them.
 */
function brokersToProbe(image: MetadataImage, me: BrokerId): BrokerRow[] {
  const brokers = image.brokers();
  const ownNode = image.broker(me)?.node;
  const nodes = new Set(brokers.flatMap(({ node }) => node ?? []));
  return ownNode === undefined || nodes.size < 3 ? brokers : brokers.filter(({ node }) => node !== ownNode);
}
