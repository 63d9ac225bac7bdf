import type { ConfigMap } from "./config-values.ts";

/* The defaults that follow from the number of brokers, on Kubernetes and in `tidemark up`. */

export const MIN_ISR_KEY = "min.insync.replicas";
export const DEFAULT_FACTOR_KEY = "default.replication.factor";

/** The fewest replicas that can have a min ISR of 2 and still accept writes while one broker is down. */
export const FULL_FACTOR = 3;

export const defaultMinIsrFor = (replicationFactor: number): number => (replicationFactor >= FULL_FACTOR ? 2 : 1);

/** @param own  the Cluster's `spec.config`. */
export function sizeDefaults(own: ConfigMap, brokers: number): Record<string, string> {
  const factor = Number(own[DEFAULT_FACTOR_KEY] ?? Math.min(FULL_FACTOR, brokers));
  return {
    [DEFAULT_FACTOR_KEY]: String(factor),
    [MIN_ISR_KEY]: String(defaultMinIsrFor(factor)),
    "offsets.topic.replication.factor": String(Math.min(FULL_FACTOR, brokers)),
  };
}

/**
 * The controller's static config, from that of the brokers. It has `min.insync.replicas` only if `own` sets the key,
 * or implies 1 by a low default replication factor: a setting applies to existing partitions, and the default does not.
 * The controller derives the default.
 */
export function controllerConfigOf(config: ConfigMap, { own }: { own: ConfigMap }): ConfigMap {
  const { [MIN_ISR_KEY]: _, ...others } = config;
  const isImplied = Number(own[DEFAULT_FACTOR_KEY] ?? FULL_FACTOR) < FULL_FACTOR;
  return MIN_ISR_KEY in own || isImplied ? config : others;
}

const completed = new WeakMap<ConfigMap, ConfigMap>();

/** The reverse of `controllerConfigOf`. Cached, because the controller reads settings for each topic. */
export function withDefaultMinIsr(config: ConfigMap): ConfigMap {
  const factor = config[DEFAULT_FACTOR_KEY];
  if (factor === undefined || MIN_ISR_KEY in config) return config;
  if (!completed.has(config)) {
    completed.set(config, { ...config, [MIN_ISR_KEY]: String(defaultMinIsrFor(Number(factor))) });
  }
  return completed.get(config)!;
}
