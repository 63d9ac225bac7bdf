/* The sentences with which status, the commands and the console explain demoted and suspect brokers. */
import { instantText } from "../base/instant.ts";
import type { AffectedCause, AffectedPartitions, DegradedBrokers, DemotedBroker } from "./degraded-brokers.ts";
import {
  type Demotion,
  type DemotionProgress,
  evidenceText,
  forcingOf,
  isAutomatic,
  obstacleText,
  type Suspect,
} from "./demotion.ts";
import type { ReplicaLag } from "./wait-report.ts";

const NAMES_MAX = 10;

/** ISO 8601 in UTC, to the second. */
export const sinceText = ({ sinceMs }: Demotion): string => instantText(sinceMs).replace(/\.\d+/, "");

function transferText(broker: number, demotion: Demotion): string {
  switch (forcingOf(demotion)) {
    case "always":
      return `broker ${broker} leads until the controller has elected another replica.`;
    case "ifNeeded":
      return (
        `broker ${broker} has not transferred its leadership yet. The controller forces an election only where ` +
        "commits can then continue without the broker, or if its disk or process hangs."
      );
    case "never":
      return (
        `broker ${broker} has not transferred its leadership yet. If it cannot, run ` +
        `\`tidemark brokers demote ${broker} --force\`, which can lose acks=1 records.`
      );
  }
}

function causeText(cause: AffectedCause, { broker, demotion }: DemotedBroker): string {
  switch (cause) {
    case "TransferPending":
      return transferText(broker, demotion);
    case "OnlyReplica":
      return `broker ${broker} has the only replica. To move it, see \`tidemark reassign start --help\`.`;
    case "NoSuccessor":
      return `broker ${broker} leads until another replica is in sync on a broker that is up and not demoted.`;
    case "RemovalPending":
      return `broker ${broker} is in the ISR until the controller has removed it.`;
    case "NeededInIsr":
      return (
        `broker ${broker} stays in the ISR, which must keep min ISR and at least two replicas, so acks=all writes ` +
        "wait for it. It leaves when enough replicas are in sync on brokers that are not demoted: " +
        "restore those brokers, or add a replica."
      );
    default:
      return `${cause}.`;
  }
}

function affectedLine({ cause, count, partitions }: AffectedPartitions, demoted: DemotedBroker): string {
  const names = partitions.slice(0, NAMES_MAX).map(({ topic, partition }) => `${topic}-${partition}`);
  const more = count > names.length ? ` and ${count - names.length} more` : "";
  const listed = names.length === 0 ? "" : ` (${names.join(", ")}${more})`;
  const subject = count === 1 ? "1 partition remains" : `${count} partitions remain`;
  return `${subject} affected${listed}: ${causeText(cause, demoted)}`;
}

function lagText({ partitions, records }: ReplicaLag): string {
  if (records === 0) return "No leader reports that its replicas lag.";
  const missing = records === 1 ? "1 committed record" : `${records} committed records`;
  const where = partitions === 1 ? "1 partition" : `${partitions} partitions`;
  return (
    `Its replicas lack at least ${missing} in ${where}. ` +
    "If another replica fails, acks=all writes may have to wait until it has caught up."
  );
}

/** The broker's present condition. Empty if nothing is known. */
export function progressLines({ evidence, healthyMs, lag }: DemotionProgress): string[] {
  const healthySeconds = Math.floor(healthyMs / 1000);
  return [
    ...(evidence === undefined ? [] : [`The broker is degraded now: ${evidenceText(evidence)}.`]),
    ...(healthySeconds === 0 ? [] : [`The broker has been healthy for the last ${healthySeconds} s.`]),
    ...(lag === undefined ? [] : [lagText(lag)]),
  ];
}

function endLine({ broker, demotion, progress }: DemotedBroker): string {
  if (isAutomatic(demotion)) {
    const ends = `The demotion ends once the broker has been healthy for ${Math.ceil(demotion.probationMs / 1000)} s.`;
    if (progress !== undefined && progress.evidence === undefined) return ends;
    const part = (progress?.evidence ?? demotion).reason === "SlowDisk" ? "disk" : "node";
    return `${ends} If the fault persists, repair or replace the broker's ${part}.`;
  }
  return demotion.isManaged === true
    ? "To end the demotion, remove the broker from spec.demotedBrokers."
    : `To end the demotion, run \`tidemark brokers reinstate ${broker}\`.`;
}

/** The first line names the broker, the time and the evidence. */
export function demotedLines(demoted: DemotedBroker): string[] {
  const { broker, demotion, isFenced, affected, progress } = demoted;
  return [
    `Broker ${broker} has been demoted since ${sinceText(demotion)}, because ${evidenceText(demotion)}.`,
    ...(progress === undefined ? [] : progressLines(progress)),
    isFenced
      ? "The broker is also fenced: it is down, or cannot reach the controller."
      : "Partitions that can spare the broker keep it out of their ISR, and count as under-replicated.",
    ...affected.map((partitions) => affectedLine(partitions, demoted)),
    endLine(demoted),
  ];
}

export const suspectLines = (suspect: Suspect): string[] => [
  `Broker ${suspect.broker} delays commits, because ${evidenceText(suspect)}.`,
  `It is not demoted, because ${obstacleText(suspect.obstacle)}.`,
];

/** One paragraph for each broker, after an empty line. */
export const degradedLines = ({ demotedBrokers, suspects }: DegradedBrokers): string[] =>
  [...demotedBrokers.map(demotedLines), ...suspects.map(suspectLines)].flatMap((lines) => ["", ...lines]);
