import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import { type Protection, protectionAt } from "../../../specs/protection.ts";
import type { BrokerPod } from "../observation/pods.ts";
import { configHashOf, templateOf } from "../plans/stateful-set-plan.ts";

export interface RunningBrokers {
  readonly pods: readonly BrokerPod[];
  readonly statefulSet: KubernetesObject | null;
  readonly configMap: KubernetesObject | null;
}

/** What a Cluster's brokers require of clients, by the configuration that each pod was started with. */
export interface RunningProtection {
  /** One entry for each version of the configuration. `protection` null: the ConfigMap does not have the version. */
  readonly groups: readonly { readonly brokers: readonly number[]; readonly protection: Protection | null }[];
  /** Of pods that the StatefulSet creates from now on; null if unknown. */
  readonly template: Protection | null;
}

export function runningProtectionOf({ pods, statefulSet, configMap }: RunningBrokers): RunningProtection {
  const byHash = Map.groupBy(pods, ({ configHash = null }) => configHash);
  return {
    groups: [...byHash].map(([hash, group]) => ({
      brokers: group.map(({ broker }) => broker),
      protection: protectionAt(configMap, hash),
    })),
    template: protectionAt(configMap, configHashOf(templateOf(statefulSet))),
  };
}
