import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId, ControllerEpoch } from "#base/ids.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import type { ControllerCondition } from "#contract/controller-status.ts";
import type { Address, ExchangeServer } from "#ports/network.ts";
import type { SilentAddress } from "../../controller/sessions/failure-detector.ts";
import type { Breakdown, ClusterControlOptions, ClusterName, RecoverOutcome } from "../ports/cluster-control.ts";
import type { ClusterUpdate, ClusterOverview, ClusterQuestions } from "../ports/cluster-overview.ts";

/** What a controller is asked, in whichever thread it runs. Arguments and answers are plain values. */
export interface ControllerCalls {
  update(options: ClusterControlOptions): void;
  overview(): ClusterOverview;
  /** Null while it does not decide. */
  read(question: keyof ClusterQuestions, about: Parameters<ClusterQuestions[keyof ClusterQuestions]>): unknown;
  admin(request: AdminRequest): Promise<AdminResponse>;
  post(path: string, body: unknown): Promise<{ status: number; body: unknown }>;
  /** Resolves when the administrative requests that it has begun are answered. */
  finishRequests(): Promise<void>;
  /** See `Controller.retire`. */
  retire(): Promise<void>;
  suspect(broker: BrokerId): void;
  /** See `Controller.noteSilence`. */
  noteSilence(silent: readonly SilentAddress[]): void;
  recover(epoch: ControllerEpoch): Promise<RecoverOutcome>;
  /** The next piece of the whole status for this reader, as JSON; null after the last. */
  readStatus(reader: number): string | null;
  closeStatus(reader: number): void;
}

export type AnswerTo<Name extends keyof ControllerCalls> = Promise<Awaited<ReturnType<ControllerCalls[Name]>> | null>;

/** What the main thread has to know of a controller without waiting for it. */
export interface Vitals {
  readonly condition: ControllerCondition;
  /** It has something to say to brokers. Until then it has not read whether they may use plaintext. */
  readonly isOpen: boolean;
  /** Every broker that lived at the takeover has registered or is lost, or nothing can be decided. It stays so. */
  readonly isSettled: boolean;
  readonly allowsPlaintext: boolean;
}

export const STARTING: Vitals = { condition: "starting", isOpen: false, isSettled: false, allowsPlaintext: true };

export interface Heap {
  readonly usedBytes: number;
  readonly limitBytes: number;
}

export interface RunEvents {
  onClusterUpdate(clusterUpdate: ClusterUpdate): void;
  onVitals(vitals: Vitals): void;
  /** The cluster is too large for the shared thread, or a request would make it so. Null in its own thread. */
  readonly onOutgrown: (() => void) | null;
  /** The run is of no more use, and has to be stopped. */
  onBreakdown(kind: Breakdown["kind"], detail: string): void;
}

export interface RunSetup {
  readonly cluster: ClusterName;
  /** Where brokers reach the controller. */
  readonly address: Address;
  /** The controller before it broke down. If this one does too, it must not take the processor from the others. */
  readonly isSuspect: boolean;
  readonly events: RunEvents;
}

/** A cluster's controller in one thread, from its start until it is given up. */
export interface ControllerRun {
  /** Resolves when `start` has no code left to load, or when the run has broken down. */
  readonly loaded: Promise<unknown>;
  /** Null in the shared thread. */
  readonly heap: Heap | null;
  start(options: ClusterControlOptions): void;
  /** Null: the run has ended without an answer. */
  call<Name extends keyof ControllerCalls>(name: Name, ...given: Parameters<ControllerCalls[Name]>): AnswerTo<Name>;
  onExchange: ExchangeServer["onExchange"];
  stop(): Promise<void>;
}

/** Kafka's clients try again after this answer. */
export const notController = (errorMessage: string): Extract<AdminResponse, { kind: "failed" }> => ({
  kind: "failed",
  errorCode: kafkaErrors.NOT_CONTROLLER,
  errorMessage,
});

/** The answer of a controller that has outgrown the shared thread. Nothing of the request was done. */
export const MOVING: AdminResponse = {
  ...notController("the controller is moving to its own thread; try again"),
  isMoving: true,
};
