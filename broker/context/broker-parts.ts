import type { Clock } from "#base/clock.ts";
import type { CpuProfiler } from "#ports/cpu-profiler.ts";
import type { BrokerId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Random } from "#base/random.ts";
import type { SlabPool } from "#base/slab-pool.ts";
import type { SchemaRegistry } from "#contract/registry.ts";
import type { DeclarationResult, SchemaDeclaration } from "#contract/schema-declaration.ts";
import type { CpuDemand } from "../fetch-sessions/fetch-moderator.ts";
import type { Service } from "../tasks/services.ts";
import type { BackupService } from "../backup/backup-service.ts";
import type { StateMemory } from "../client-state/state-memory.ts";
import type { MetadataImage } from "../control/metadata-image.ts";
import type { ReceivedEvents } from "../control/received-events.ts";
import type { Space, SpaceCheck } from "../quotas/disk-space.ts";
import type { AccessControl } from "../security/access-control.ts";
import type { ControllerCalls } from "./controller-calls.ts";
import type { EffectiveConfig } from "./effective-config.ts";
import type { ShareStateStore } from "../groups/share/delivery/share-state-store.ts";
import type { AskBroker } from "#protocol/question.ts";
import type { Replicas } from "../replication/hosted-replica.ts";
import type { SetAsideRecords } from "../set-aside/set-aside-records.ts";

/** This broker's part of the schema registry. */
export interface HostedRegistry extends SchemaRegistry, Service {
  /** Executes a request that another broker has forwarded. */
  respond(message: Uint8Array): Promise<Uint8Array>;
  /** Applies a Schema resource. */
  declare(declaration: SchemaDeclaration): Promise<DeclarationResult>;
}

/** What a broker's context is made of: the broker hands it in when it starts. */
export interface BrokerParts {
  readonly brokerId: BrokerId;
  /** "" until the broker was registered for the first time. */
  readonly clusterId: () => string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly image: MetadataImage;
  readonly events: ReceivedEvents;
  readonly replicas: Replicas;
  /** Counts the suspended replicas. If omitted, there are none. */
  readonly suspension?: { readonly count: number };
  readonly controller: ControllerCalls;
  /** Whether the controller has a feature of common/contract/features.ts. */
  readonly controllerHas: (feature: string) => boolean;
  readonly config: EffectiveConfig;
  readonly stateMemory: StateMemory;
  /** Null or omitted without an object store and a restore source. */
  readonly backup?: BackupService | null;
  readonly setAside?: SetAsideRecords | undefined;
  /** Other brokers, and this one, as a client of theirs. */
  readonly ask: AskBroker;
  /** Authorizes clients' requests. If null, every request is allowed. */
  readonly access: AccessControl | null;
  /** The capacity of the data directory's disk. If omitted or null, the capacity is unknown. */
  readonly lookAtDisk?: () => Promise<Space | null>;
  /** See Disk.limitReservations. */
  readonly limitReservations?: ((spareBytes: number) => Promise<void>) | undefined;
  /** This broker's disk is nearly full, or is not any more. */
  readonly onDiskShortage?: () => void;
  /** See DiskSpaceOptions.onChecked. */
  readonly onSpaceChecked?: (result: SpaceCheck) => void;
  /** Stores the state of share groups. Default: the cluster's share coordinators. */
  readonly shareStore?: ShareStateStore;
  /** Whether requests to change the admin user's credentials are rejected. Default: false. */
  readonly keepsFirstUser?: boolean;
  /** The memory budget follows from it. Default: the heap of a pod with the default resources. */
  readonly heapLimitBytes?: number | undefined;
  readonly relieveMemory?: (() => void) | undefined;
  /** See `BrokerPorts.eventLoopDemand`. */
  readonly eventLoopDemand?: (() => CpuDemand) | undefined;
  readonly cpuProfiler?: CpuProfiler | undefined;
  readonly slabs?: SlabPool | undefined;
}
