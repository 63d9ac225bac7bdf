import type { ClusterDescription } from "./backup.ts";
import type { ConfigMap } from "./config-values.ts";
import type { GroupConfigRow } from "./group-settings.ts";
import type { PromotionRow } from "./mirror.ts";
import type { QuotaRow } from "./quotas.ts";
import type { BrokerConfigRow, TopicRow } from "./rows.ts";
import type { SecurityRows } from "./security.ts";

export interface BackedUpTopic
  extends Omit<TopicRow, "tiering" | "restore" | "isRetentionPaused" | "cappedReplication" | "budget"> {
  readonly replicationFactor: number;
  readonly isTiered: boolean;
}

/** What a restore needs of the cluster's metadata. It has no leaders or replicas, so elections do not change it. */
export interface BackupMetadata extends ClusterDescription {
  readonly topics: readonly BackedUpTopic[];
  /** Only the cluster-wide row. */
  readonly brokerConfigs: readonly BrokerConfigRow[];
  /** `spec.config`. Absent in a backup of 0.2.0. */
  readonly staticConfig?: ConfigMap | undefined;
  readonly security: SecurityRows | null;
  readonly quotas: readonly QuotaRow[];
  readonly groupConfigs: readonly GroupConfigRow[];
  /** Absent: none. */
  readonly promotions?: readonly PromotionRow[];
  /** Clients had to authenticate, or ACLs were enforced. */
  readonly isSecured: boolean;
  /** See `BackupRow`. */
  readonly producerIdBound: number;
  readonly windowMs: number;
}
