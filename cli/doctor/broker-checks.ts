import type { BrokerId } from "#base/ids.ts";
import { clusterAdvice, type FragileTopic, fragileFactorOf } from "#contract/fault-tolerance.ts";
import { FULL_FACTOR, MIN_ISR_KEY } from "#contract/size-defaults.ts";
import { bytesText, counted, namesText } from "../terminal/units.ts";
import { type BrokerFacts, type TopicFacts, UNCLEAN_KEY } from "./broker-facts.ts";
import { type Finding, type Findings, failed, known, Unknown, warning } from "./check.ts";
import { type ClientEffect, DATA_MOVEMENT, type Fix, fixOf, type Step } from "./fix.ts";
import type { SetTopicConfig } from "./topic-steps.ts";

/* What the checks on Kubernetes and on one machine have in common. */

/** The threshold of the alert TidemarkDiskFilling. */
const FREE_SHARE_MIN = 0.15;

export const NO_BACKUP = "A deleted topic or lost disks cannot be restored.";
export const BACKUP_FAILS = "A restore may lack recent changes, or fail.";
export const REDUCED_REDUNDANCY = "Clients are affected now, or can be by one more failure.";
export const CERTIFICATE_FAILS = "Without a valid certificate, TLS connections fail.";

export const topicNames = (topics: readonly TopicFacts[]): string => namesText(topics.map(({ name }) => name));

export const BACKUP_COST =
  "The object store then holds a copy of all records, and the uploads use the brokers' network.";
export const LOWER_RETENTION =
  "Or lower retention.ms or retention.bytes, which deletes older records, even unread ones.";
/** The default of `replica.reassign.after.ms`. */
export const HEALING_DELAY_MS = "600000";

const HEALING_STARTS: ClientEffect = {
  kind: "none",
  text: "No effect while all brokers are up. The replicas of a broker that stays down are then copied to others.",
};
const NEEDS_TWO_REPLICAS: ClientEffect = {
  kind: "none",
  text: "No effect while two replicas are in sync. With fewer, writes with acks=all are then rejected.",
};
const WAITS_FOR_REPLICA: ClientEffect = {
  kind: "none",
  text: "No effect now. A partition that loses all in-sync replicas then stays offline until one returns.",
};

export const healingIsOff = (step: Step): Finding =>
  warning(
    "Healing is off.",
    "The replicas of a broker that stays down are not re-created.",
    fixOf(HEALING_STARTS, step),
  );

/** What the fixes of `minIsr` need to know about Kubernetes or one machine. */
interface Platform {
  readonly brokerCount: number;
  /** Completes "Scale to N brokers". */
  readonly scaling: string;
  readonly setTopicConfig: SetTopicConfig;
}

function raiseFactorSteps(factor: number, { brokerCount, scaling }: Platform): string[] {
  return [
    ...(factor > brokerCount ? [`Scale to ${factor} brokers${scaling}.`] : []),
    `Raise the replication factor to ${factor} (docs/how-to/topics.md#raise-the-replication-factor). ` +
      "Each new replica needs the disk space of an existing one.",
  ];
}

function fragileFix(factor: number, platform: Platform): Fix {
  if (factor < FULL_FACTOR) return fixOf(DATA_MOVEMENT, ...raiseFactorSteps(FULL_FACTOR, platform));
  const text =
    `Set ${MIN_ISR_KEY}=${factor - 1}, in the Topic if there is one, and accept ${factor - 1} copies. To keep ` +
    `${factor} instead, raise the replication factor to ${factor + 1}, with ${factor + 2} brokers for a spare.`;
  return fixOf({ kind: "none", text: "A lower min ISR has no effect. A higher replication factor copies data." }, text);
}

/** A min ISR of 2 would make a partition with two replicas need both. */
function weakFix(topics: readonly TopicFacts[], platform: Platform): Fix {
  const text = `Set ${MIN_ISR_KEY}=2 while every replica is in sync.`;
  if (topics.some(({ assignments }) => assignments.some(({ length }) => length < FULL_FACTOR))) {
    const effect = { ...DATA_MOVEMENT, text: `${DATA_MOVEMENT.text} Writes with acks=all then need two replicas.` };
    return fixOf(effect, ...raiseFactorSteps(FULL_FACTOR, platform), text);
  }
  return fixOf(NEEDS_TWO_REPLICAS, platform.setTopicConfig(text, topics, { key: MIN_ISR_KEY, value: "2" }));
}

/** The topics that need every one of their replicas. */
export function fragileTopicsOf(topics: readonly TopicFacts[]): FragileTopic[] {
  return topics.flatMap(({ name, assignments, minIsr: least }) => {
    const rows = assignments.map((replicas) => ({
      replicas: replicas as readonly BrokerId[],
      removing: [],
      minIsr: least,
    }));
    const replicationFactor = fragileFactorOf(rows);
    return replicationFactor === null ? [] : { topic: name, replicationFactor };
  });
}

export function* minIsr({ topics: fact }: BrokerFacts, platform: Platform): Findings {
  const topics = known(fact);
  const byFactor = Map.groupBy(fragileTopicsOf(topics), ({ replicationFactor }) => replicationFactor);
  for (const [factor, some] of [...byFactor].sort(([a], [b]) => a - b)) {
    const [consequence = ""] = clusterAdvice(some, platform.brokerCount)[0]!.split(/(?<=\)\.) /);
    yield failed("Some topics need every one of their replicas.", consequence, fragileFix(factor, platform));
  }
  const weak = topics.filter((one) => one.minIsr < 2 && one.assignments.every(({ length }) => length > 1));
  if (weak.length > 0) {
    yield failed(
      `The min ISR is 1 for ${topicNames(weak)}.`,
      "A record can be acknowledged with a single copy, and be lost with one disk.",
      weakFix(weak, platform),
    );
  }
  const unclean = topics.filter(({ allowsUncleanElection }) => allowsUncleanElection);
  if (unclean.length > 0) {
    const step = platform.setTopicConfig(`Set ${UNCLEAN_KEY}=false.`, unclean, { key: UNCLEAN_KEY, value: "false" });
    yield warning(
      `Unclean leader election is on for ${topicNames(unclean)}.`,
      "A replica that lacks acknowledged records can become the leader.",
      fixOf(WAITS_FOR_REPLICA, step),
    );
  }
  return topics.length === 0 ? "There are no topics yet." : "Every topic tolerates a failed broker, with two copies.";
}

export function* disk({ disks: fact }: BrokerFacts, options: { brokerCount: number; fix: Fix }): Findings {
  const disks = known(fact).map((one) => ({ ...one, share: one.freeBytes / one.totalBytes }));
  const [fullest] = disks.toSorted((a, b) => a.share - b.share);
  if (fullest === undefined) throw new Unknown("no broker reports the size of its disk");
  const free = `${Math.floor(fullest.share * 100)} % (${bytesText(fullest.freeBytes)})`;
  const short = disks.filter(({ share }) => share < FREE_SHARE_MIN).sort((a, b) => a.broker - b.broker);
  if (short.length > 0) {
    const ids = namesText(short.map(({ broker }) => String(broker)));
    yield failed(
      `Disk space is low on broker ${ids}: only ${free} is free on the fullest disk.`,
      "A broker with a full disk rejects writes, and cannot take the replicas of a failed broker.",
      options.fix,
    );
  }
  const silent = options.brokerCount - disks.length;
  if (silent > 0) throw new Unknown(`${counted(silent, "broker")} did not report disk usage`);
  return `The fullest disk has ${free} free.`;
}
