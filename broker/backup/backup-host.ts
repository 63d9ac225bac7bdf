import type { ConfigMap } from "#contract/config-values.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { PartitionCopy } from "../remote/partition-copy.ts";
import type { RemoteHost } from "../remote/remote-host.ts";
import type { RemoteLayer } from "../remote/remote-layer.ts";
import type { Replica } from "../replication/replica.ts";
import type { AskBroker } from "#protocol/question.ts";

/** All that backup uses of tiered storage. Both calls affect only tiered partitions that this broker leads. */
export interface Tiering {
  /** Makes all stable records of the partition due for upload. */
  hurry(replica: Replica): void;
  /** Copies a restored partition's history to the cluster's store. `checkSpace` throws if the disk lacks room. */
  copyHistory(replica: Replica, checkSpace: (scratchBytes: number) => Promise<void>): PartitionCopy | null;
}

/** What backup and restore need of their broker. At least one of `store` and `restore` is set. */
export interface BackupHost extends RemoteHost {
  readonly remote: RemoteLayer;
  /** Both are null if the cluster has no object store of its own. */
  readonly store: ObjectStore | null;
  readonly tiering: Tiering | null;
  readonly ask: AskBroker;
  /** This broker authenticates clients or enforces ACLs. */
  readonly isSecured: boolean;
  /** The settings that this broker was started with. */
  readonly staticConfig: ConfigMap;
}
