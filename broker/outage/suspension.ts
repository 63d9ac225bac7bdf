import type { Clock } from "#base/clock.ts";
import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Network } from "#ports/network.ts";
import type { ControlSession } from "../control/control-session.ts";
import type { MetadataImage } from "../control/metadata-image.ts";
import type { Replica } from "../replication/replica.ts";
import type { Contact } from "../replication/transport/keep-alive.ts";
import { PeerProbes } from "./peer-probes.ts";
import { isPeerViewRequest, type PeerView, type PeerViewResponse, peerViewOf } from "./peer-view.ts";

export interface SuspensionHost {
  readonly me: BrokerId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly network: Pick<Network, "post">;
  readonly image: MetadataImage;
  readonly session: Pick<ControlSession, "clusterId" | "isRegistered" | "sessionTimeoutMs" | "absenceMs">;
  replicas(): Iterable<Replica>;
  /** The replication streams, in both directions. */
  links(): Iterable<{ readonly contact: Contact | null }>;
  /** The current `broker.demotion.enable`. */
  suspendsWhenIsolated(): boolean;
  /** Ends the requests that wait at a coordinator, and makes every client refresh its metadata. */
  disconnectClients(): void;
}

/**
 * Stops serving the partitions that another broker leads, or may lead, while no controller can tell this broker. Only
 * clients are affected: replication and coordinators keep their state, so that a partition can resume within its leader
 * epoch (docs/adr/0082).
 */
export class Suspension {
  readonly #host: SuspensionHost;
  /** Null while the broker has a controller. */
  #probes: PeerProbes | null = null;
  #count = 0;
  #streamsCheckedAtMs = Number.NEGATIVE_INFINITY;

  constructor(host: SuspensionHost) {
    this.#host = host;
  }

  /** The number of suspended replicas. */
  get count(): number {
    return this.#count;
  }

  /** Called at every heartbeat interval, and after each registration. */
  tick(): void {
    const { me, image, network, session } = this.#host;
    const { clusterId, sessionTimeoutMs, absenceMs } = session;
    if (absenceMs < sessionTimeoutMs) {
      this.#probes = null;
    } else {
      const onResponse = (): void => this.#review();
      this.#probes ??= new PeerProbes(network, { me, clusterId, sessionTimeoutMs, image, onResponse });
      this.#probes.tick(absenceMs);
      this.#checkStreams(this.#probes);
    }
    this.#review();
  }

  /** A request or response has arrived from a broker, outside a replication stream. */
  onReceivedFrom(broker: BrokerId): void {
    this.#probes?.onReceivedFrom(broker);
  }

  /** Responds to a peer's probe. */
  respond(request: unknown): { status: number; body: PeerViewResponse | { error: string } } {
    const { image, session } = this.#host;
    if (!isPeerViewRequest(request)) return { status: 400, body: { error: "the request body is not a peer's probe" } };
    if (session.clusterId !== "" && request.clusterId !== session.clusterId)
      return { status: 409, body: { error: "this broker belongs to another cluster" } };
    this.onReceivedFrom(request.broker);
    return { status: 200, body: { hasController: session.isRegistered, view: peerViewOf(image, request) } };
  }

  /** Open replication streams may work while dials fail. */
  #checkStreams(probes: PeerProbes): void {
    const nowMs = this.#host.clock.monotonic();
    for (const { contact } of this.#host.links()) {
      if (contact === null || contact.atMs < this.#streamsCheckedAtMs) continue;
      probes.onReceivedFrom(contact.peer, nowMs - contact.atMs);
    }
    this.#streamsCheckedAtMs = nowMs;
  }

  #review(): void {
    const host = this.#host;
    const view = this.#probes?.view ?? null;
    const isIsolated = this.#probes?.isIsolated === true && host.suspendsWhenIsolated();
    const before = this.#count;
    if (view === null && !isIsolated && before === 0) return;
    let partitions = 0;
    for (const replica of host.replicas()) {
      const isSuspended = (view !== null && isDeposed(replica, view)) || (isIsolated && isReplaceable(replica));
      replica.setSuspended(isSuspended);
      if (isSuspended) partitions++;
    }
    this.#count = partitions;
    if (partitions < before) host.logger.info("suspended partitions resumed", { partitions: before - partitions });
    if (partitions <= before) return;
    const why = isIsolated
      ? "neither the controller nor any other broker is reachable"
      : "the controller is unreachable, and another broker reports that this broker was fenced or replaced as leader";
    host.logger.warn("partitions suspended; sending clients to other brokers", { partitions, why });
    host.disconnectClients();
  }
}

/** A fenced follower is outside the ISR, so it must not serve consumers either. */
function isDeposed(replica: Replica, view: PeerView): boolean {
  if (!replica.isLeading) return view.isFenced && replica.following !== null;
  return replica.row.replicas.length > 1 && view.leaderEpochs[partitionKey(replica)] !== replica.leaderEpoch;
}

/** Another replica leads the partition, or could be elected. */
function isReplaceable({ leadership, following }: Replica): boolean {
  return leadership === null ? following !== null : leadership.electableReplicas().length > 1;
}
