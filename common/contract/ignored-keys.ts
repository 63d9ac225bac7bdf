import type { ConfigMap } from "./config-values.ts";

/*
 * Kafka's broker keys that a Cluster may have although Tidemark does not implement them. The operator and `tidemark up`
 * remove them before the configuration reaches a broker, so they restart no broker and work with released images.
 */

/** Keys that only tune Kafka's implementation, by the reason why any value can be ignored. */
export const TUNING_KEYS: Readonly<Record<string, readonly string[]>> = {
  "A broker has one event loop. To use more cores, add brokers.": [
    "background.threads",
    "group.coordinator.threads",
    "num.io.threads",
    "num.network.threads",
    "num.recovery.threads.per.data.dir",
    "num.replica.alter.log.dirs.threads",
    "remote.log.manager.copier.thread.pool.size",
    "remote.log.manager.expiration.thread.pool.size",
    "remote.log.manager.thread.pool.size",
    "remote.log.reader.threads",
    "share.coordinator.threads",
  ],
  "Leaders push batches of any size to their followers, so there are no replica fetchers.": [
    "num.replica.fetchers",
    "replica.fetch.backoff.ms",
    "replica.fetch.max.bytes",
    "replica.fetch.min.bytes",
    "replica.fetch.response.max.bytes",
    "replica.fetch.wait.max.ms",
    "replica.socket.receive.buffer.bytes",
    "replica.socket.timeout.ms",
  ],
  "The broker and the kernel size buffers and queues automatically.": [
    "offsets.load.buffer.size",
    "queued.max.request.bytes",
    "queued.max.requests",
    "socket.listen.backlog.size",
    "socket.receive.buffer.bytes",
    "socket.send.buffer.bytes",
    "transaction.state.log.load.buffer.size",
  ],
  "A broker has one log cleaner.": [
    "log.cleaner.io.buffer.load.factor",
    "log.cleaner.io.buffer.size",
    "log.cleaner.threads",
  ],
  "Internal requests and background tasks have their own timing.": [
    "broker.heartbeat.interval.ms",
    "controlled.shutdown.max.retries",
    "controlled.shutdown.retry.backoff.ms",
    "controller.socket.timeout.ms",
    "delete.records.purgatory.purge.interval.requests",
    "fetch.purgatory.purge.interval.requests",
    "group.coordinator.append.linger.ms",
    "leader.imbalance.check.interval.seconds",
    "leader.imbalance.per.broker.percentage",
    "log.flush.offset.checkpoint.interval.ms",
    "log.flush.start.offset.checkpoint.interval.ms",
    "offsets.commit.timeout.ms",
    "producer.purgatory.purge.interval.requests",
    "replica.high.watermark.checkpoint.interval.ms",
    "request.timeout.ms",
  ],
  "There is no KRaft quorum and no ZooKeeper.": [
    "controller.quorum.election.backoff.max.ms",
    "controller.quorum.election.timeout.ms",
    "controller.quorum.fetch.timeout.ms",
    "controller.quorum.request.timeout.ms",
    "zookeeper.connection.timeout.ms",
    "zookeeper.session.timeout.ms",
    "zookeeper.sync.time.ms",
  ],
  "Brokers negotiate their protocol, and support only record format 2, as Kafka 4 does.": [
    "inter.broker.protocol.version",
    "log.message.downconversion.enable",
    "log.message.format.version",
  ],
};

interface FixedKey {
  /** What Tidemark always does. */
  readonly value: string;
  /** What to do instead of setting another value. */
  readonly advice: string;
}

/** Keys that change behaviour or security. Only the value that describes Tidemark's behaviour can be ignored. */
export const FIXED_KEYS: ReadonlyMap<string, FixedKey> = new Map(
  Object.entries({
    "allow.everyone.if.no.acl.found": {
      value: "false",
      advice: "create ACLs; spec.authorization.mode: Report allows and logs the requests that lack one",
    },
    "controlled.shutdown.enable": { value: "true", advice: "use SIGKILL to skip the controlled shutdown" },
    "delete.topic.enable": { value: "true", advice: "deny the Delete operation with ACLs" },
    "log.cleaner.enable": { value: "true", advice: "set cleanup.policy=delete on topics that must not be compacted" },
    "offsets.commit.required.acks": { value: "-1", advice: "commit asynchronously if consumers must not wait" },
    "ssl.enabled.protocols": { value: "TLSv1.2,TLSv1.3", advice: "restrict the TLS versions in the clients" },
    "transaction.partition.verification.enable": {
      value: "true",
      advice: "use producers that add a partition to the transaction before they write to it",
    },
  }),
);

export const isTuningKey = (name: string): boolean => Object.values(TUNING_KEYS).some((keys) => keys.includes(name));

const normalized = (list: string): string => list.toLowerCase().replaceAll(" ", "").split(",").sort().join();

export function isIgnoredSetting(name: string, value: string): boolean {
  const fixed = FIXED_KEYS.get(name);
  return fixed === undefined ? isTuningKey(name) : normalized(value) === normalized(fixed.value);
}

/** The part of a Cluster's configuration that is validated and applied. */
export const withoutIgnoredKeys = (config: ConfigMap): Record<string, string> =>
  Object.fromEntries(Object.entries(config).filter(([name, value]) => !isIgnoredSetting(name, value)));

/** Sorted, so that a message does not depend on the manifest's order. */
export const ignoredKeysOf = (config: ConfigMap): string[] =>
  Object.entries(config)
    .flatMap(([name, value]) => (isIgnoredSetting(name, value) ? [name] : []))
    .sort();
