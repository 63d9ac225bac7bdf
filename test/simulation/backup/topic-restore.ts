import { kafkaErrorName, kafkaErrors } from "#base/error-codes.ts";
import { NO_TIME } from "#protocol/apis/32006-describe-backup.ts";
import { ALTER_OPERATIONS, alterBackup } from "#protocol/apis/32007-alter-backup.ts";
import { MIRRORED_TOPIC } from "../mirror/mirror-plan.ts";
import { checkNewProducers, checkRestoredOutcomes, type MirrorHistory } from "../mirror/restored-mirror.ts";
import { nameOfLog } from "../oracle/invariant-23-restored-records.ts";
import { RESTORED_TRANSACTIONS, RestoredTransactions } from "../oracle/invariant-24-restored-transactions.ts";
import type { SimulatedCluster } from "../world/cluster.ts";
import type { SeededRandom } from "../../harness/random.ts";
import type { StoredPoint } from "./bucket-history.ts";
import { appendRecords } from "./continued-cluster.ts";
import { DrivenCluster, RestoreViolation } from "./driven-cluster.ts";
import type { Expectation } from "./expectation.ts";
import { readAndCompare, retried } from "./restored-reads.ts";

const NEW_NAME = "undone";

/** Restores one topic of a pinned point into the cluster that was backed up, and checks it. Throws RestoreViolation. */
export function restoreTopic(
  cluster: SimulatedCluster,
  { stored, expectation, mirror }: { stored: StoredPoint; expectation: Expectation; mirror: MirrorHistory | null },
  random: SeededRandom,
): void {
  const topics = expectation.logs.filter(({ isInternal }) => !isInternal).map(({ topic }) => topic);
  if (topics.length === 0) return;
  const preferred = mirror === null ? "copies" : MIRRORED_TOPIC;
  const topic = topics.includes(preferred) && random.chance(0.6) ? preferred : random.pick(topics);
  const originals = expectation.logs.filter((log) => log.topic === topic);
  const logs = originals.map((log) => ({ ...log, topic: NEW_NAME }));
  const driven = new DrivenCluster(cluster, random);
  cluster.oracle.stopChecking();
  cluster.say(`restoring the topic ${topic} from the pin ${stored.pin}`);
  request(driven, { stored, topic });
  if (random.chance(0.5)) {
    const slot = random.pick(cluster.brokers);
    cluster.scheduler.after(random.below(100_000), null, () => {
      cluster.crashBroker(slot);
      cluster.startBroker(slot);
    });
  }
  const restored = readAndCompare(driven, logs, "leaders");
  const renamed = restored.map(({ expected, read }) => ({ expected: { ...expected, topic }, read }));
  const transactions = new RestoredTransactions(expectation, renamed);
  const problem = expectation.isConsistent ? transactions.problem(expectation.coveredMs) : null;
  if (problem !== null) throw new RestoreViolation(RESTORED_TRANSACTIONS, problem);
  driven.until(() => {
    const isPinned = cluster.objectStore?.objects.keys().some((key) => key.includes("/pins/restore-")) === true;
    const isCopying = driven.topics.some(({ restore }) => restore !== undefined);
    return isCopying || isPinned ? `the restore of ${nameOfLog(logs[0]!)} is not done` : null;
  });
  driven.untilInSync();
  readAndCompare(driven, logs, "leaders");
  if (mirror !== null && topic === MIRRORED_TOPIC) {
    checkRestoredOutcomes(mirror, restored);
    checkNewProducers(driven, mirror, restored);
  }
  appendRecords(driven, restored);
  cluster.oracle.facts.counters.topicRestores++;
}

function request(driven: DrivenCluster, { stored, topic }: { stored: StoredPoint; topic: string }): void {
  const clusterId = `${stored.backup.clusterId}/${stored.backup.generation}`;
  const target = { clusterId, timeMs: NO_TIME, name: stored.pin, allowPartial: true };
  const options = { isForced: false, validateOnly: false, timeoutMs: 2500 };
  const body = { operation: ALTER_OPERATIONS.restoreTopic, target, name: NEW_NAME, topic, ...options };
  let state = "AlterBackup has no response";
  driven.withClient({ topics: [], state: () => state }, (client) =>
    retried(client, async () => {
      const response = (await (await client.anyConnection())?.ask(alterBackup, 0, body)) ?? null;
      if (response === null) return null;
      state = `AlterBackup: ${kafkaErrorName(response.errorCode)} ${response.errorMessage}`;
      return response.errorCode === 0 || response.errorCode === kafkaErrors.TOPIC_ALREADY_EXISTS ? response : null;
    }),
  );
}
