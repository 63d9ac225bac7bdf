import type { Clock } from "#base/clock.ts";
import type { CpuProfiler } from "#ports/cpu-profiler.ts";
import type { BrokerId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Random } from "#base/random.ts";
import type { SlabPool } from "#base/slab-pool.ts";
import type { Endpoint } from "#contract/rows.ts";
import type { Compactor } from "#ports/compactor.ts";
import type { Disk } from "#ports/disk.ts";
import type { FileRoom } from "#ports/file-room.ts";
import type { HostIdentity } from "#ports/host-identity.ts";
import type { Address, Network } from "#ports/network.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { SchemaWorker } from "#schemas/job-types.ts";
import type { CpuDemand } from "./fetch-sessions/fetch-moderator.ts";
import type { DeadLetterWriter } from "./dead-letters/dead-letter-writer.ts";
import type { RegistryService } from "./registry/registry-service.ts";
import type { RemoteServices, RemoteServicesHost } from "./remote-services.ts";
import type { RestoreSource } from "./remote/remote-host.ts";
import type { AuthorizationRules } from "./security/access-control.ts";
import type { AuthenticationOptions } from "./security/authentication.ts";
import type { ReadKeys } from "./security/oauth/issuer-keys.ts";

/** Everything outside the process, as ports: `serve.ts` has the real ones, the simulator its own. */
export interface BrokerPorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  /** If omitted, logs keep at most about a thousand files open. */
  readonly fileRoom?: FileRoom;
  readonly network: Network;
  readonly logger: Logger;
  /** If omitted, compaction runs in the broker's main thread. */
  readonly newCompactor?: () => Compactor;
  /** If omitted, every batch is in ordinary memory. */
  readonly slabs?: SlabPool;
  /** Called around large requests, so that the process can collect garbage early. */
  readonly relieveMemory?: () => void;
  /** The total time for which the event loop has been busy. If omitted, the broker reports a utilization of 0. */
  readonly eventLoopBusyMs?: () => number;
  /** The total CPU time of the event loop's thread. If omitted, the broker reports none. */
  readonly eventLoopCpuMs?: () => number;
  /** If omitted, fetches are never moderated. */
  readonly eventLoopDemand?: () => CpuDemand;
  /** If omitted, requests for a CPU profile are rejected. */
  readonly cpuProfiler?: CpuProfiler;
  /** Loads the keys that verify tokens. If omitted, only keys that are inline in the settings are used. */
  readonly readKeys?: ReadKeys;
  /** If omitted, the broker has no tiered storage. The broker closes the store when it stops. */
  readonly objectStore?: ObjectStore;
  /** The object store and the restore point that a new cluster starts from. The broker closes the store. */
  readonly restore?: RestoreSource;
  /** If omitted, a broker with `objectStore` or `restore` imports the services at startup. */
  readonly newRemoteServices?: (host: RemoteServicesHost) => RemoteServices;
  /** If omitted, the schema registry parses schemas in the broker's own thread. */
  readonly schemaWorker?: SchemaWorker;
  /** If omitted, a broker with `schema.registry.enable` imports the class at startup. */
  readonly RegistryService?: typeof RegistryService;
  /** If omitted, the broker imports the class when the first record needs a dead letter. */
  readonly DeadLetterWriter?: typeof DeadLetterWriter;
}

export interface BrokerSetup {
  readonly brokerId: BrokerId;
  /** "": with a new data folder the broker joins the cluster that the controller names. */
  readonly clusterId: string;
  readonly controller: Address;
  /** Where clients reach this broker. */
  readonly endpoints: readonly Endpoint[];
  /** Where other brokers and the controller reach it. */
  readonly http: Address;
  readonly rack: string | null;
  readonly host: HostIdentity;
  /** The path of the data directory, for messages. */
  readonly dataFolder?: string;
  /** The cluster's static configuration. */
  readonly config: Readonly<Record<string, string>>;
  /** Authentication and authorization. If omitted, every request is allowed. */
  readonly security?: ClientSecurity;
  /**
   * V8's heap limit, from which the memory budgets follow. If omitted, requests have the budget of a pod with the
   * default resources, and client state and partitions have no limit.
   */
  readonly heapLimitBytes?: number;
  /** The version that the broker reports when it registers. */
  readonly release?: string;
}

/** What a broker demands of its clients. */
export interface ClientSecurity extends Pick<AuthenticationOptions, "logins"> {
  /** Null: every client may do everything. */
  readonly authorization: AuthorizationRules | null;
}
