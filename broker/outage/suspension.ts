import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Network } from "#ports/network.ts";
import type { ControlSession } from "../control/control-session.ts";
import type { MetadataImage } from "../control/metadata-image.ts";
import type { Replica } from "../replication/replica.ts";
import { PeerProbes } from "./peer-probes.ts";
import { isPeerViewRequest, type PeerView, type PeerViewResponse, peerViewOf } from "./peer-view.ts";

export interface SuspensionHost {
  readonly me: BrokerId;
  readonly logger: Logger;
  readonly network: Pick<Network, "post">;
  readonly image: MetadataImage;
  readonly session: Pick<ControlSession, "clusterId" | "isRegistered" | "sessionTimeoutMs" | "absenceMs">;
  replicas(): Iterable<Replica>;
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
  #highWatermarkSum: number | null = null;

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
      this.#highWatermarkSum = null;
    } else {
      const onResponse = (): void => this.#review();
      this.#probes ??= new PeerProbes(network, { me, clusterId, sessionTimeoutMs, image, onResponse });
      this.#probes.tick(absenceMs);
      if (this.#hasCommittedWithFollowers()) this.#probes.noteContact();
    }
    this.#review();
  }

  /** Responds to a peer's probe. */
  respond(request: unknown): { status: number; body: PeerViewResponse | { error: string } } {
    const { image, session } = this.#host;
    if (!isPeerViewRequest(request)) return { status: 400, body: { error: "the request body is not a peer's probe" } };
    if (session.clusterId !== "" && request.clusterId !== session.clusterId)
      return { status: 409, body: { error: "this broker belongs to another cluster" } };
    this.#probes?.onProbedBy(request.broker);
    return { status: 200, body: { hasController: session.isRegistered, view: peerViewOf(image, request) } };
  }

  /** Whether a follower's ack has committed records since the last call. Streams may work while dials fail. */
  #hasCommittedWithFollowers(): boolean {
    const before = this.#highWatermarkSum;
    let sum = 0;
    for (const replica of this.#host.replicas()) {
      if (replica.isLeading && replica.row.isr.length > 1) sum += replica.highWatermark;
    }
    this.#highWatermarkSum = sum;
    return before !== null && sum > before;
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
