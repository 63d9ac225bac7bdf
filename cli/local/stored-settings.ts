import { type Check, object, optional, textMap } from "#base/shape.ts";
import type { BalancingOptions } from "#contract/balancing.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { balancingOptionsShape } from "#contract/move-settings.ts";

/** The fields of the last Cluster that a start without a Cluster keeps. */
export interface ClusterSettings {
  /** `spec.config`, without the defaults that follow from the number of brokers. */
  readonly config: ConfigMap;
  readonly balancing?: BalancingOptions;
  /** `spec.http.records` is false. */
  readonly hidesHttpRecords?: true;
  /** The HTTP API requires authentication, even if the listener admits anonymous clients. */
  readonly isHttpSecure?: true;
}

/** The field `settings` of `identity.json`. */
export interface StoredSettings {
  readonly cluster: ClusterSettings;
  /** From the container's `KAFKA_*` variables, which override the Cluster. */
  readonly variables: { readonly config: ConfigMap };
}

const isSet: Check = optional((value) => value === true);

export const isStoredSettings: Check = object({
  cluster: object({
    config: textMap,
    balancing: optional(balancingOptionsShape),
    hidesHttpRecords: isSet,
    isHttpSecure: isSet,
  }),
  variables: object({ config: textMap }),
});
