/* The sentences with which status, the commands and the console explain demoted and suspect brokers. */
import { instantText } from "../base/instant.ts";
import type { AffectedCause, AffectedPartitions, DegradedBrokers, DemotedBroker } from "./degraded-brokers.ts";
import { type Demotion, evidenceText, isAutomatic, obstacleText, type Suspect } from "./demotion.ts";

const NAMES_MAX = 10;

/** ISO 8601 in UTC, to the second. */
export const sinceText = ({ sinceMs }: Demotion): string => instantText(sinceMs).replace(/\.\d+/, "");

function causeText(cause: AffectedCause, { broker, demotion }: DemotedBroker): string {
  switch (cause) {
    case "TransferPending":
      return isAutomatic(demotion) || demotion.isForced === true
        ? `broker ${broker} leads until the controller has elected another replica.`
        : `broker ${broker} has not transferred its leadership yet. If it cannot, run ` +
            `\`tidemark brokers demote ${broker} --force\`, which can lose acks=1 records.`;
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

function endLine({ broker, demotion }: DemotedBroker): string {
  if (isAutomatic(demotion)) {
    const ends = `The demotion ends once the broker has been healthy for ${Math.ceil(demotion.probationMs / 1000)} s.`;
    const part = demotion.reason === "SlowDisk" ? "disk" : "node";
    return `${ends} If the fault persists, repair or replace the broker's ${part}.`;
  }
  return demotion.isManaged === true
    ? "To end the demotion, remove the broker from spec.demotedBrokers."
    : `To end the demotion, run \`tidemark brokers reinstate ${broker}\`.`;
}

/** The first line names the broker, the time and the evidence. */
export function demotedLines(demoted: DemotedBroker): string[] {
  const { broker, demotion, isFenced, affected } = demoted;
  return [
    `Broker ${broker} has been demoted since ${sinceText(demotion)}, because ${evidenceText(demotion)}.`,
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
