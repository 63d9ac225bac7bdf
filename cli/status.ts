import { TidemarkError } from "#base/errors.ts";
import { printable } from "#base/printable.ts";
import { shellCommand, withClusterOptions } from "#base/shell-command.ts";
import { isUnderReplicated } from "#contract/assignments.ts";
import type { BrokerStatus, ControllerStatus, PartitionStatus } from "#contract/controller-status.ts";
import { combinedWaits, describeDeadLetterWait } from "#contract/dead-letters.ts";
import { degradedLines } from "#contract/degraded-advice.ts";
import { type DegradedBrokers, degradedIds, demotedBrokersOf } from "#contract/degraded-brokers.ts";
import { isCoordinatorTopic } from "#contract/internal-topics.ts";
import { partitionDamageOf } from "#contract/partition-damage.ts";
import type { DiskShortage } from "#contract/rows.ts";
import { skipAdviceOf } from "#contract/skip-advice.ts";
import {
  describeWait,
  END_WAIT_ADVICE,
  advisedPartitionOf,
  endWaitArguments,
  isElectionAdvised,
  mergedWaits,
} from "#contract/wait-advice.ts";
import { backupLines, disabledBackupLines, restoreLines } from "./backup/status-report.ts";
import { type ClientOptions, rejectKubernetesOptions } from "./client/broker-access.ts";
import { brokersOn, controllerOf, runningCluster } from "./client/running.ts";
import { topicHealth, withDegradedCount } from "../client/admin/topic-health.ts";
import { type DamagedPartition, damageLines } from "./damage/damage-report.ts";
import { faultToleranceLines, fragileTopicsOf } from "./fault-tolerance-report.ts";
import type { ClusterFile } from "./local/cluster-file.ts";
import { waitForStart } from "./local/cluster-start.ts";
import { controllerStatus } from "./local/controller-client.ts";
import { controllerLiveness } from "./local/process-liveness.ts";
import { lossLines } from "./loss-report.ts";
import { mirrorLines } from "./mirror/mentions.ts";
import { balancingLines, healingLines, keptCopyLines, stallLines } from "./reassign/moves-report.ts";
import { throttleLines } from "./reassign/throttle-report.ts";
import { CONTROLLER_OUTAGE_EFFECT } from "./terminal/controller-outage.ts";
import { endWithReader } from "./terminal/exit.ts";
import { recoveryAdvice } from "./terminal/recovery-advice.ts";
import { idCell, jsonText, type Output, table } from "./terminal/table.ts";
import { tieringLines } from "./tiering/tiering-report.ts";

interface StatusOptions extends Pick<ClientOptions, "data" | "cluster" | "kubeconfig" | "context"> {
  readonly output: Output;
}

/** The status explains why a start is stuck, so it does not wait as long as other commands. */
const START_TIMEOUT_MS = 5000;

/** `tidemark status`: what runs, who leads, and whom an offline partition waits for. */
export async function status(options: StatusOptions): Promise<void> {
  endWithReader();
  const { cluster, kubeconfig: file = null, context = null, output } = options;
  if (cluster !== undefined) {
    return (await import("./kubernetes-status.ts")).kubernetesStatus(cluster, { file, context, output });
  }
  rejectKubernetesOptions(options);
  await waitForStart(options.data, { controllerTimeoutMs: START_TIMEOUT_MS });
  const running = runningCluster(options.data);
  const isOurs = (await controllerLiveness(options.data, running)) !== "gone";
  // Only this cluster's controller gets the token. If the brokers are gone too, fail instead of printing stale data.
  if (!isOurs) await brokersOn(options.data, { isNamed: true });
  const answer = isOurs ? await controllerStatus(controllerOf(options.data)) : null;
  if (answer === null) {
    const says = `the controller at ${running.controller.url} does not respond; ${CONTROLLER_OUTAGE_EFFECT}`;
    throw new TidemarkError("PEER_UNREACHABLE", `${says}; is \`tidemark up\` running?`);
  }
  const damaged = damagedIn(answer);
  const fragileTopics = fragileTopicsOf(answer);
  const { demotedBrokers } = degradedIn(answer);
  const json = {
    ...answer,
    ...(running.schemaRegistry !== undefined && { schemaRegistry: running.schemaRegistry }),
    ...(demotedBrokers.length > 0 && { demotedBrokers }),
    ...(damaged.length > 0 && { damaged }),
    ...(fragileTopics.length > 0 && { fragileTopics }),
  };
  const text = options.output === "json" ? `${jsonText(json)}\n` : statusReport(running, answer, options);
  process.stdout.write(text);
}

const isUpAmong =
  (brokers: readonly BrokerStatus[]) =>
  (broker: number): boolean =>
    brokers.some(({ id, isFenced }) => id === broker && !isFenced);

function damagedIn({ brokers, topics, partitions }: ControllerStatus): DamagedPartition[] {
  const names = new Map(topics.map((topic) => [topic.topicId, topic.name]));
  return partitions.flatMap((row) => {
    const damage = partitionDamageOf(row);
    if (damage === null) return [];
    const topic = names.get(row.topicId) ?? row.topicId;
    return { topic, partition: row.partition, ...damage, ...skipAdviceOf(row, isUpAmong(brokers)) };
  });
}

function degradedIn({
  brokers,
  topics,
  partitions,
  suspects = [],
  demotionProgress,
}: ControllerStatus): DegradedBrokers {
  const names = new Map(topics.map((topic) => [topic.topicId, topic.name]));
  const demotedBrokers = demotedBrokersOf(brokers, {
    progress: demotionProgress,
    rows: () => partitions,
    topicOf: (row) => names.get(row.topicId),
  });
  return { demotedBrokers, suspects };
}

/** Of conditions that come without one. */
const reasons: Readonly<Record<string, string>> = {
  storeUnreachable: "its directory cannot be written; free some disk space",
};

function stateOf(broker: BrokerStatus, { suspects = [] }: ControllerStatus): string {
  const { id, isFenced, isShuttingDown, isDraining, diskShortage, lacksInodes, demotion } = broker;
  if (isFenced) return "away";
  if (isShuttingDown) return "leaving";
  if (diskShortage !== undefined) return lacksInodes === true ? "out of inodes" : "disk full";
  if (demotion !== undefined) return "demoted";
  if (suspects.some((suspect) => suspect.broker === id)) return "suspect";
  return isDraining ? "draining" : "up";
}

function brokerRows(running: ClusterFile, answer: ControllerStatus): string[][] {
  return running.brokers.map((entry) => {
    const broker = answer.brokers.find((one) => one.id === entry.id);
    const leads = answer.partitions.filter((partition) => partition.leader === entry.id).length;
    const has = answer.partitions.filter((partition) => partition.replicas.includes(entry.id as never)).length;
    const state = broker === undefined ? "not registered" : stateOf(broker, answer);
    return [String(entry.id), state, String(entry.pid ?? "-"), entry.kafka, entry.http, String(leads), String(has)];
  });
}

export function statusReport(running: ClusterFile, answer: ControllerStatus, { data }: { data: string }): string {
  const schemas = running.schemaRegistry === undefined ? "" : `  schemas ${running.schemaRegistry}`;
  const degraded = degradedIn(answer);
  const lines = [
    `cluster ${answer.clusterId}  bootstrap ${running.bootstrap}${schemas}  controller ${running.controller.url}`,
    ...(answer.condition === "active"
      ? []
      : [`the controller is ${answer.condition}: ${answer.reason ?? reasons[answer.condition] ?? "no reason given"}`]),
    ...(answer.condition === "blocked" ? [recoveryAdvice(data)] : []),
    ...(answer.condition === "active" ? [] : [CONTROLLER_OUTAGE_EFFECT]),
    "",
    ...table([["BROKER", "STATE", "PID", "KAFKA", "HTTP", "LEADS", "REPLICAS"], ...brokerRows(running, answer)]),
  ];
  // Above the tables of topics and partitions, which can fill several screens.
  lines.push(...degradedLines(degraded), ...healingLines(answer.healing), ...stallLines(answer.stalledMoves));
  lines.push(...balancingLines(answer.balancing), ...mirrorLines(answer.topics));
  if (answer.topics.length > 0)
    lines.push(
      "",
      ...table([["TOPIC", "PARTITIONS", "REPLICAS", "STATE"], ...topicRows(answer, degradedIds(degraded))]),
    );
  const troubled = troubledRows(answer);
  if (troubled.length > 0) {
    lines.push("", ...table([["PARTITION", "LEADER", "ISR", "ELR", "REPLICAS", "WAITS FOR"], ...troubled]));
  }
  lines.push(...waitLines(answer, data));
  const moving = movingRows(answer);
  if (moving.length > 0) {
    lines.push("", ...table([["MOVING", "REPLICAS", "ADDING", "REMOVING", "STILL TO COPY", "CAUSE"], ...moving]));
  }
  lines.push(...throttleLines(answer, data), ...keptCopyLines(answer));
  lines.push(...tieringLines(answer.tiering, { data }));
  lines.push(...disabledBackupLines(answer.disabledBackup));
  lines.push(...backupLines(answer.backup), ...restoreLines(answer.restore, { data }));
  lines.push(...lossLines(answer), ...setAsideLines(answer.brokers), ...deadLetterLines(answer.brokers));
  lines.push(...damageLines(damagedIn(answer), { data, isDataNamed: true }), ...faultToleranceLines(answer));
  return `${lines.map((line) => printable(withClusterOptions(line, ["--data", data]))).join("\n")}\n`;
}

function setAsideLines(brokers: readonly BrokerStatus[]): string[] {
  const ids = brokers.flatMap(({ id, setAside }) => (setAside === undefined ? [] : [id]));
  if (ids.length === 0) return [];
  return ["", `possibly committed records are set aside on broker ${ids.join(", ")}; see \`tidemark set-aside list\``];
}

function deadLetterLines(brokers: readonly BrokerStatus[]): string[] {
  const waits = combinedWaits(brokers.flatMap(({ waitingDeadLetters = [] }) => waitingDeadLetters));
  return waits.length === 0 ? [] : ["", ...waits.map((wait) => `${wait.records} ${describeDeadLetterWait(wait)}`)];
}

/** Of what it has, or is on its way to. */
const replicaCount = (partition: PartitionStatus | undefined): number =>
  partition === undefined ? 0 : partition.replicas.length - partition.removing.length;

function topicRows(answer: ControllerStatus, degraded: readonly number[]): string[][] {
  const byTopic = Map.groupBy(answer.partitions, ({ topicId }) => topicId);
  return [...answer.topics]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map((topic) => {
      const partitions = byTopic.get(topic.topicId) ?? [];
      const health = topicHealth(
        partitions.map((row) => ({
          ...row,
          leader: row.awaitsStore === true || row.awaitsRestore === true ? -1 : row.leader,
          isUnderReplicated: isUnderReplicated(row),
        })),
        partitions.flatMap((row) => partitionDamageOf(row) ?? []),
      );
      // Disk shortages hold back only produce requests, and not the writes of coordinators.
      const shortage = isCoordinatorTopic(topic.name) ? null : shortageText(partitions, answer.brokers);
      const state = shortage === null ? health : health === "healthy" ? shortage : `${health}, ${shortage}`;
      const layout = [String(topic.partitionCount), String(replicaCount(partitions[0]))];
      return [topic.name, ...layout, withDegradedCount(state, partitions, degraded)];
    });
}

/** A leader rejects or throttles produce requests while any in-sync replica is short of disk space. */
function shortageText(partitions: readonly PartitionStatus[], brokers: readonly BrokerStatus[]): string | null {
  const count = (shortage: DiskShortage, among = brokers): number => {
    const short = among.filter(({ diskShortage }) => diskShortage === shortage);
    return partitions.filter(({ leader, isr }) => leader >= 0 && short.some(({ id }) => isr.includes(id))).length;
  };
  const [rejecting, throttling] = [count("refused"), count("slowed")];
  const withInodes = brokers.filter(({ lacksInodes }) => lacksInodes !== true);
  const cause = count("refused", withInodes) > 0 ? "disk full" : "out of inodes";
  if (rejecting > 0) return `${rejecting} rejecting writes (${cause})`;
  return throttling > 0 ? `${throttling} throttling writes (disk full)` : null;
}

/** Partitions on their way to another assignment, at most a screenful. */
function movingRows(answer: ControllerStatus): string[][] {
  return answer.reassignments.slice(0, 50).map((move) => {
    const { topic, partition, replicas, adding, removing, missingBytes, cause } = move;
    const left = missingBytes === null ? "not known yet" : `${(missingBytes / 1e6).toFixed(1)} MB`;
    return [`${topic}-${partition}`, idCell(replicas), idCell(adding), idCell(removing), left, cause ?? "-"];
  });
}

/** What a leader waits for before it serves. */
function awaitedBy({ leader, awaitsStore, awaitsRestore }: PartitionStatus): string | null {
  if (leader < 0) return null;
  return awaitsRestore === true ? "restore" : awaitsStore === true ? "object store" : null;
}

/** Partitions that are not whole, at most a screenful. */
function troubledRows(answer: ControllerStatus): string[][] {
  const names = new Map(answer.topics.map((topic) => [topic.topicId, topic.name]));
  return answer.partitions
    .filter((row) => row.leader < 0 || awaitedBy(row) !== null || row.isr.length < row.replicas.length)
    .slice(0, 50)
    .map((row) => [
      `${names.get(row.topicId) ?? row.topicId}-${row.partition}`,
      row.leader < 0 ? "none" : String(row.leader),
      idCell(row.isr),
      idCell(row.elr),
      idCell(row.replicas),
      awaitedBy(row) ?? idCell(row.waitingFor ?? []),
    ]);
}

function waitLines({ brokers, topics, partitions }: ControllerStatus, data: string): string[] {
  const waits = mergedWaits(
    partitions.flatMap(({ waitReason: reason, waitingFor: brokers = [] }) =>
      reason === undefined ? [] : { reason, brokers },
    ),
  );
  if (waits.length === 0) return [];
  const names = new Map(topics.map((topic) => [topic.topicId, topic.name]));
  const brokerOf = (broker: number): BrokerStatus | undefined => brokers.find(({ id }) => id === broker);
  const offline = partitions
    .filter(({ leader }) => leader < 0)
    .map((row) => ({
      topic: names.get(row.topicId) ?? row.topicId,
      partition: row.partition,
      isElectable:
        row.waitReason !== undefined &&
        isElectionAdvised(row, { reason: row.waitReason, brokers: row.waitingFor ?? [] }, brokerOf),
    }));
  const advised = advisedPartitionOf(offline);
  const command = advised && shellCommand([...endWaitArguments(advised), "--data", data]);
  const advice = command === null ? [] : [`${END_WAIT_ADVICE}:`, `  ${command}`];
  return ["", ...waits.map(describeWait), ...advice];
}
