import { within } from "#base/clock.ts";
import type { Random } from "#base/random.ts";
import type { Address, ExchangeServer } from "#ports/network.ts";
import type { Tokens } from "#ports/tokens.ts";
import type { ClusterControl, ClusterControlOptions, ClusterControls, ClusterName } from "../ports/cluster-control.ts";
import { objectKey } from "../ports/kubernetes.ts";
import { StartTurns } from "./start-turns.ts";
import { SupervisedController, type SupervisorPorts } from "./supervised-controller.ts";

export interface HostPorts extends SupervisorPorts {
  readonly random: Random;
}

/** The response to a GET: a small value, or streamed JSON. */
export type Page = { readonly status: number; readonly body: unknown } | { readonly pieces: AsyncIterable<string> };

export interface ControllerHostOptions {
  /** Where brokers reach this process. */
  readonly address: Address;
  /** `host:port` of the operator that holds the Lease; null while it is not known. */
  readonly holder: () => string | null;
  readonly isMemoryShort: () => boolean;
  /** Every controller in this process has stalled despite a restart, so another process should take over. */
  readonly onStalled: () => void;
}

/** A scrape waits at most this long for a busy controller, then uses its last values. */
const SCRAPE_MS_MAX = 500;

const prefixOf = ({ namespace, name }: ClusterName): string => `/clusters/${namespace}/${name}`;

/** Splits a path into its cluster and the remainder; null if the path names no cluster. */
export function clusterInPath(path: string): { cluster: ClusterName; rest: string } | null {
  const [, namespace, name, rest] = /^\/clusters\/([^/]+)\/([^/]+)(\/.*)$/.exec(path) ?? [];
  if (namespace === undefined || name === undefined || rest === undefined) return null;
  return { cluster: { namespace, name }, rest };
}

/** Hosts the controllers of all clusters behind one HTTP server, while this process holds the Lease. */
export class ControllerHost implements ClusterControls {
  readonly exchangeServer: ExchangeServer;
  readonly #ports: HostPorts;
  readonly #options: ControllerHostOptions;
  readonly #hosted = new Map<string, SupervisedController>();
  readonly #turns: StartTurns;
  #isActive = false;

  constructor(ports: HostPorts, options: ControllerHostOptions) {
    this.#ports = ports;
    this.#options = options;
    this.#turns = new StartTurns(ports.clock);
    this.exchangeServer = {
      incarnation: ports.random.id(),
      onExchange: (path, accept, refuse) => {
        const found = this.#find(path);
        if ("status" in found) refuse(found.status, found.text);
        else found.hosted.onExchange(found.rest, accept, refuse);
      },
      onPost: async (path, body) => {
        const found = this.#find(path);
        if ("status" in found) return { status: found.status, body: { error: found.text } };
        return found.hosted.onPost(found.rest, body);
      },
    };
  }

  get clusters(): readonly SupervisedController[] {
    return [...this.#hosted.values()];
  }

  get isMemoryShort(): boolean {
    return this.#options.isMemoryShort();
  }

  /** After this call, `ensure` starts controllers. */
  activate(): void {
    this.#isActive = true;
  }

  /** Stops every controller, because this process no longer holds the Lease. */
  async deactivate(): Promise<void> {
    this.#isActive = false;
    const hosted = this.clusters;
    this.#hosted.clear();
    await Promise.all(hosted.map((one) => one.stop()));
  }

  ensure(cluster: ClusterName, options: ClusterControlOptions): ClusterControl {
    const known = this.#hosted.get(objectKey(cluster));
    if (known !== undefined) {
      known.update(options);
      return known;
    }
    const address = { ...this.#options.address, path: prefixOf(cluster) };
    const onBreakdown = (): void => this.#onBreakdown();
    const made = new SupervisedController(this.#ports, options, { cluster, address, onBreakdown });
    // After the Lease was lost, callers get a controller that has already stopped.
    if (!this.#isActive) return made;
    this.#hosted.set(objectKey(cluster), made);
    made.start(this.#turns);
    return made;
  }

  get(cluster: ClusterName): ClusterControl | null {
    return this.#hosted.get(objectKey(cluster)) ?? null;
  }

  async settled(): Promise<void> {
    await Promise.all(this.clusters.map((one) => one.settled));
  }

  /** All controllers, with their `lastOverview` and `lastTenants` refreshed. */
  async measured(): Promise<readonly SupervisedController[]> {
    await within(this.#ports.clock, SCRAPE_MS_MAX, Promise.all(this.clusters.map((one) => one.measure())));
    return this.clusters;
  }

  async release(cluster: ClusterName): Promise<void> {
    const known = this.#hosted.get(objectKey(cluster));
    this.#hosted.delete(objectKey(cluster));
    await known?.stop();
  }

  /** The tokens that authenticate a request at this path; null if no controller serves the path. */
  tokensAt(path: string): Tokens | null {
    const found = this.#find(path);
    return "status" in found ? null : found.hosted.tokens;
  }

  /** Whether a request at this path is accepted without TLS. */
  allowsPlaintextAt(path: string): boolean {
    const found = this.#find(path);
    return "status" in found || found.hosted.allowsPlaintext;
  }

  /** Handles a GET below a cluster's path: returns the cluster's status, or the active operator's address. */
  pageAt(path: string): Page {
    const found = this.#find(path);
    if ("status" in found) return { status: found.status, body: { error: found.text } };
    if (found.rest !== "/v1/status")
      return { status: 404, body: { error: `no such route: ${found.rest}; see /v1/status` } };
    const pieces = found.hosted.statusPieces();
    return pieces === null ? { status: 503, body: { error: "this controller is starting" } } : { pieces };
  }

  /** Keeps the Lease while any controller works, because a failover would also disrupt the healthy clusters. */
  #onBreakdown(): void {
    const isStuck = ({ breakdown, condition }: SupervisedController): boolean =>
      breakdown?.kind === "standstill" && breakdown.isRepeated && condition !== "active";
    if (this.clusters.every(isStuck)) this.#options.onStalled();
  }

  #find(path: string): { hosted: SupervisedController; rest: string } | { status: number; text: string } {
    const named = clusterInPath(path);
    if (named === null) return { status: 404, text: "no such route; see /clusters/NAMESPACE/NAME/v1/control" };
    if (!this.#isActive) return this.#elsewhere(named.cluster);
    const hosted = this.#hosted.get(objectKey(named.cluster));
    if (hosted === undefined)
      return { status: 503, text: `the controller of Cluster ${objectKey(named.cluster)} has not started yet` };
    return { hosted, rest: named.rest };
  }

  /** The standby's response: status 421 with the address of the Lease holder, to which brokers then connect. */
  #elsewhere(cluster: ClusterName): { status: number; text: string } {
    const holder = this.#options.holder();
    const [, host, port] = /^(.+):(\d+)$/.exec(holder ?? "") ?? [];
    if (host === undefined) return { status: 503, text: "no operator holds the Lease" };
    return { status: 421, text: JSON.stringify({ host, port: Number(port), path: prefixOf(cluster) }) };
  }
}
