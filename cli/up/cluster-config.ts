import { TidemarkError } from "#base/errors.ts";
import { brokerConfigKeys } from "#contract/config-keys.ts";
import { validateStaticConfig } from "#contract/config-validation.ts";
import { withoutIgnoredKeys } from "#contract/ignored-keys.ts";

/**
 * Kafka's settings for every process: defaults that depend on the number of brokers, then the Cluster's `own`.
 * @throws TidemarkError BAD_INPUT
 */
export function clusterConfig(
  own: Readonly<Record<string, string>>,
  { brokers, running, isForTests }: { brokers: number; running: number; isForTests: boolean },
): Record<string, string> {
  const factor = Number(own["default.replication.factor"] ?? Math.min(3, brokers));
  if (factor > brokers) {
    const says = `default.replication.factor ${factor} exceeds the ${brokers} brokers; lower it or add brokers`;
    throw new TidemarkError("BAD_INPUT", says);
  }
  // More brokers are `running` during a scale-down. It may be rejected, and must not weaken existing topics meanwhile.
  const isr = String(Number(own["default.replication.factor"] ?? running) >= 3 ? 2 : 1);
  const defaults = {
    "default.replication.factor": String(factor),
    "min.insync.replicas": isr,
    "offsets.topic.replication.factor": String(Math.min(3, brokers)),
    "transaction.state.log.replication.factor": String(Math.min(3, brokers)),
    "transaction.state.log.min.isr": String(factor >= 3 ? 2 : 1),
    // A test has all its consumers at once, and would wait three seconds for others.
    ...(isForTests ? { "group.initial.rebalance.delay.ms": "0" } : {}),
  };
  const known = Object.entries(defaults).filter(([key]) => brokerConfigKeys.has(key));
  const config = { ...Object.fromEntries(known), ...withoutIgnoredKeys(own) };
  const fault = validateStaticConfig(config);
  if (fault !== null) throw new TidemarkError("BAD_INPUT", `spec.config: ${fault}`);
  return config;
}
