import type { Logger } from "#base/logging.ts";
import type { Network } from "#ports/network.ts";
import type { Credentials } from "../adapters/kubernetes/connection-pool.ts";
import type { ClusterControlOptions } from "../ports/cluster-control.ts";
import type { ControllerCalls, RunEvents, RunSetup } from "./controller-run.ts";
import type { RelayedSocket, SocketCalls, SocketEvents } from "./stream-relay.ts";

/** The main thread asks so often whether a controller's thread still turns. */
export const PING_MS = 250;

/** What a controller's thread is started with. */
export type ThreadData = Omit<RunSetup, "events">;

/** What the main thread asks of a controller's thread. */
export interface ToThread extends SocketEvents {
  ping(): void;
  start(options: ClusterControlOptions): void;
  call(name: keyof ControllerCalls, given: readonly unknown[]): unknown;
  open(socket: RelayedSocket): void;
}

/** What a controller's thread asks of the main thread, which keeps the certificates and the operator's token. */
export interface ToMain
  extends SocketCalls,
    Pick<RunEvents, "onClusterUpdate" | "onVitals">,
    Pick<Network, "probe" | "post"> {
  credentials(): Promise<Credentials | Error>;
  log(level: keyof Logger, ...line: Parameters<Logger["info"]>): void;
}
