import { TidemarkError } from "#base/errors.ts";
import { brokerConfigKeys } from "#contract/config-keys.ts";
import { validateStaticConfig } from "#contract/config-validation.ts";
import { withoutIgnoredKeys } from "#contract/ignored-keys.ts";
import { DEFAULT_FACTOR_KEY, defaultMinIsrFor, FULL_FACTOR, sizeDefaults } from "#contract/size-defaults.ts";
import { UNSYNCED } from "#contract/sync-default.ts";

/**
 * Kafka's settings for every process: defaults that depend on the number of brokers, then the Cluster's `own`.
 * @throws TidemarkError BAD_INPUT
 */
export function clusterConfig(
  own: Readonly<Record<string, string>>,
  { brokers, isForTests, isTemporary = false }: { brokers: number; isForTests: boolean; isTemporary?: boolean },
): Record<string, string> {
  const sized = sizeDefaults(own, brokers);
  const factor = Number(sized[DEFAULT_FACTOR_KEY]);
  if (factor > brokers) {
    const says = `default.replication.factor ${factor} exceeds the ${brokers} brokers; lower it or add brokers`;
    throw new TidemarkError("BAD_INPUT", says);
  }
  const defaults = {
    ...sized,
    "transaction.state.log.replication.factor": String(Math.min(FULL_FACTOR, brokers)),
    "transaction.state.log.min.isr": String(defaultMinIsrFor(factor)),
    // A test has all its consumers at once, and would wait three seconds for others.
    ...(isForTests ? { "group.initial.rebalance.delay.ms": "0" } : {}),
    // The records of a temporary cluster are deleted when it stops.
    ...(isTemporary ? UNSYNCED : {}),
  };
  const known = Object.entries(defaults).filter(([key]) => brokerConfigKeys.has(key));
  const config = { ...Object.fromEntries(known), ...withoutIgnoredKeys(own) };
  const fault = validateStaticConfig(config);
  if (fault !== null) throw new TidemarkError("BAD_INPUT", `spec.config: ${fault}`);
  return config;
}
