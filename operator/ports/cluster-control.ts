import type { V1OwnerReference } from "@kubernetes/client-node";
import type { BrokerId, ControllerEpoch } from "#base/ids.ts";
import type { BackupOptions } from "#contract/backup-options.ts";
import type { MoveOptions } from "#contract/balancing.ts";
import type { Tenancy } from "#contract/tenancy.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import type { ControllerCondition } from "#contract/controller-status.ts";
import type { DeclarationResult, SchemaDeclaration } from "#contract/schema-declaration.ts";
import type { ClusterUpdate, ClusterOverview, ClusterQuestions } from "./cluster-overview.ts";

/** Which Cluster object. */
export interface ClusterName {
  readonly namespace: string;
  readonly name: string;
}

/** Who owns the metadata objects: under deletionPolicy Delete they go with their Cluster. */
export type MetadataOwner = Readonly<V1OwnerReference>;

/** What a reconciler says of a cluster; all of it may change from one `ensure` to the next. */
export interface ClusterControlOptions {
  /** "" = the store's, or, in a new store, one of its own making. */
  readonly clusterId: string;
  /** What the brokers are started with: Kafka's keys. Validated by the caller. */
  readonly config: ConfigMap;
  /** Absent: neither backup nor a restore is requested. */
  readonly backup?: BackupOptions;
  readonly moves?: MoveOptions;
  readonly tenancy?: Tenancy;
  /** Of the Cluster that `tenancy` comes from. */
  readonly generation?: number | undefined;
  /** False: the overview has no `stopLimits` or `misplaced`, which only `spec.brokersPerNode` needs. */
  readonly countsByNode?: boolean;
  /** The cluster's internal token: the current one first, then those still accepted. Never empty. */
  readonly tokens: readonly string[];
  /** No broker needs plaintext, so it is rejected even while the controller has no metadata that says so. */
  readonly isTlsOnly?: boolean;
  /** Null: the metadata objects outlive the Cluster (deletionPolicy Retain). */
  readonly metadataOwner: MetadataOwner | null;
  /** While this is set, the owner of the metadata objects is not changed. */
  readonly isPaused?: boolean;
  /** As the Cluster says: the controller of a large one begins in a thread of its own. */
  readonly size?: { readonly partitions: number; readonly brokers: number };
  /** Read when the controller starts. See `ControllerOptions.clientDnsCacheMs`. */
  readonly clientDnsCacheMs?: number;
  /** The brokers that may run, or would start with, another release than the operator's. Absent: none. */
  readonly foreignBrokers?: readonly number[] | "unknown";
  /** Any text. When it changes, the controller is started anew. */
  readonly restart?: string | undefined;
}

/** Why a controller was given up. */
export interface Breakdown {
  readonly kind: "outOfMemory" | "standstill" | "bug";
  /** The one before it was given up for the same reason. */
  readonly isRepeated: boolean;
}

/** `notNeeded`: nothing is wrong. `wrongEpoch`: brokers report another one; `reason` says which. */
export type RecoverOutcome =
  | { readonly kind: "recovered" }
  | { readonly kind: "notNeeded" }
  | { readonly kind: "wrongEpoch" | "failed"; readonly reason: string };

/** How reconcilers see and command the controller of one cluster, which may run in another thread. */
export interface ClusterControl {
  readonly cluster: ClusterName;
  readonly condition: ControllerCondition;
  /** A controller of this process has taken over, or has found the metadata damaged. It stays true. */
  readonly hasStarted: boolean;
  /** The last one of the past ten minutes. */
  readonly breakdown: Breakdown | null;
  /** What is committed now, and how the controller is. */
  overview(): Promise<ClusterOverview>;
  /** Answers from what is committed now; null while the controller does not decide. */
  read<Name extends keyof ClusterQuestions>(
    question: Name,
    ...about: Parameters<ClusterQuestions[Name]>
  ): Promise<ReturnType<ClusterQuestions[Name]> | null>;
  /** Decides an administrative request, answers once it is committed. Always resolves. */
  admin(request: AdminRequest): Promise<AdminResponse>;
  /** Has a broker apply a Schema. Always resolves. */
  declareSchema(declaration: SchemaDeclaration): Promise<DeclarationResult>;
  /** Something says that this broker's process has ended (its container was reported terminated): it is probed now. */
  suspect(broker: BrokerId): void;
  /**
   * A person says to go on from the newest metadata that brokers hold. `controllerEpoch` must be that of
   * `problem.newestReported`, so that an old word of theirs is not taken for a new loss.
   */
  recover(epoch: ControllerEpoch): Promise<RecoverOutcome>;
  /** Calls `listener` after each commit and each change of condition, coalesced; returns what ends it. */
  subscribe(listener: (clusterUpdate: ClusterUpdate) => void): () => void;
}

/** The controllers of all clusters; one for each, here while this process holds the Lease. */
export interface ClusterControls {
  /** The process, or one of its threads, is near the memory that it may have. */
  readonly isMemoryShort: boolean;
  /** Resolves when all controllers that there are now have their living brokers back, or have ended. */
  settled(): Promise<void>;
  /** Makes the cluster's controller, or tells the one there is what has changed. */
  ensure(cluster: ClusterName, options: ClusterControlOptions): ClusterControl;
  get(cluster: ClusterName): ClusterControl | null;
  /** Ends the cluster's controller; its metadata stays. Its brokers go on without one. */
  release(cluster: ClusterName): Promise<void>;
}
