import type { BrokerId } from "#base/ids.ts";
import { clusterAdvice, fragileFactorOf } from "#contract/fault-tolerance.ts";
import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import { FULL_FACTOR, MIN_ISR_KEY } from "#contract/size-defaults.ts";
import { bytesText, counted, namesText } from "../terminal/units.ts";
import type { BrokerFacts, TopicFacts } from "./broker-facts.ts";
import { type Finding, type Findings, failed, known, Unknown, warning } from "./check.ts";

/* What the checks on Kubernetes and on one machine have in common. */

/** The threshold of the alert TidemarkDiskFilling. */
const FREE_SHARE_MIN = 0.15;

export const NO_BACKUP = "A deleted topic or lost disks cannot be restored.";
export const BACKUP_FAILS = "A restore may lack recent changes, or fail.";
export const REDUCED_REDUNDANCY = "Clients are affected now, or can be by one more failure.";
export const CERTIFICATE_FAILS = "Without a valid certificate, TLS connections fail.";

export const topicNames = (topics: readonly TopicFacts[]): string => namesText(topics.map(({ name }) => name));

export const healingIsOff = (fix: string): Finding =>
  warning("Healing is off.", "The replicas of a broker that stays down are not re-created.", fix);

export const HEALING_SETTING = `${REASSIGN_AFTER_KEY}=600000`;

export function* minIsr({ topics: fact }: BrokerFacts, brokerCount: number): Findings {
  const topics = known(fact);
  const fragile = topics.flatMap(({ name, assignments, minIsr: least }) => {
    const rows = assignments.map((replicas) => ({
      replicas: replicas as readonly BrokerId[],
      removing: [],
      minIsr: least,
    }));
    const replicationFactor = fragileFactorOf(rows);
    return replicationFactor === null ? [] : { topic: name, replicationFactor };
  });
  for (const advice of clusterAdvice(fragile, brokerCount)) {
    const [consequence = "", fix = ""] = advice.split(/(?<=\)\.) /);
    yield failed("Some topics need every one of their replicas.", consequence, fix);
  }
  const weak = topics.filter((one) => one.minIsr < 2 && one.assignments.every(({ length }) => length > 1));
  if (weak.length > 0) {
    yield failed(
      `The min ISR is 1 for ${topicNames(weak)}.`,
      "A record can be acknowledged with a single copy, and be lost with one disk.",
      `Set ${MIN_ISR_KEY}=2, with a replication factor of at least ${FULL_FACTOR}.`,
    );
  }
  const unclean = topics.filter(({ allowsUncleanElection }) => allowsUncleanElection);
  if (unclean.length > 0) {
    yield warning(
      `Unclean leader election is on for ${topicNames(unclean)}.`,
      "A replica that lacks acknowledged records can become the leader.",
      "Set unclean.leader.election.enable=false.",
    );
  }
  return topics.length === 0 ? "There are no topics yet." : "Every topic tolerates a failed broker, with two copies.";
}

export function* disk({ disks: fact }: BrokerFacts, options: { brokerCount: number; fix: string }): Findings {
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
