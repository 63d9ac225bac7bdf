import type { BrokerId } from "#base/ids.ts";
import type { LogTail } from "#contract/log-tail.ts";
import { pendingCheckOf } from "#contract/loss-check.ts";
import { firstEpochsOf, logTailOf } from "../../../broker/replication/log-tail.ts";
import { mayElect } from "../../../controller/machine/decide/log-ends-reported.ts";
import type { ReplicaEnd } from "../../../controller/machine/events.ts";
import { extensionOf, type Findings, findingsOf } from "../../../controller/machine/log-comparison/findings.ts";
import { hasWaitExpired } from "../../../controller/machine/log-comparison/wait-limits.ts";
import { needsComparison } from "../../../controller/machine/offline-partitions.ts";
import { PARTITION, TOPIC } from "../controller.ts";
import { appended, endOf, includes, lastDeletedOf, lastEpochOf, viewOf } from "../log.ts";
import { submit } from "../metadata.ts";
import { type Broker, isConnected, type Step, strandedEndOf, type World } from "../world.ts";

/** Every wait that has started can expire. */
const LIMITS = { uncleanRecoveryTimeoutMs: 0, logComparisonTimeoutMs: 0, logComparisonLossTimeoutMs: 0 };

/** The steps of an offline partition. */
export function* electionSteps(world: World): Generator<Step> {
  const ends = endsOf(world);
  const findings = findingsOf(world.state, world.row, ends);
  const { row, wait } = findings;
  yield {
    label: () => "the controller compares the logs",
    isAutomatic: true,
    run: (next) => compare(next, findings, { isExpired: false }),
  };
  if (wait.brokers.length === 0) return;
  const responseMs = (id: BrokerId): number => (ends.some(({ broker }) => broker === id) ? 0 : -1);
  const lossMs = needsComparison(row) || row.missingEnd !== undefined ? 0 : -1;
  if (hasWaitExpired(findings, { responseMs, lossMs }, LIMITS)) {
    yield {
      label: () => `the wait for brokers ${wait.brokers.join()} (${wait.reason}) expires`,
      uses: "endedWaits",
      run: (next) => compare(next, findings, { isExpired: true }),
    };
  }
  const partitions = [{ topic: TOPIC, partition: 0 }];
  yield {
    label: () => "an administrator forces an election",
    uses: "endedWaits",
    run: (next) => void submit(next, { kind: "uncleanElectionRequested", partitions, ends: [{ ...PARTITION, ends }] }),
  };
}

/** Models `LossChecks`. */
export function* lossCheckSteps(world: World, broker: Broker): Generator<Step> {
  const { id, returned } = broker;
  const brokerEpoch = pendingCheckOf(world.row)?.awaited.find((one) => one.broker === id)?.brokerEpoch;
  if (brokerEpoch === undefined || !isConnected(broker) || world.row.leader < 0) return;
  const logs = [{ ...PARTITION, returned }];
  yield {
    label: () => `the controller checks the log with which broker ${id} has returned`,
    isAutomatic: true,
    run: (next) => void submit(next, { kind: "lossChecksAnswered", broker: id, brokerEpoch, logs }),
  };
}

/** The responses of the connected replicas. */
function endsOf(world: World): ReplicaEnd[] {
  const replicas = world.row.replicas.map((id) => world.broker(id)).filter(isConnected);
  return replicas.map((replica) => ({
    broker: replica.id,
    brokerEpoch: world.controller.brokerEpochOf(replica.id),
    ...responseOf(replica),
  }));
}

/** Models `logEndsOf`. */
function responseOf(broker: Broker): LogTail {
  const { log, highWatermark, missingEnd } = broker;
  const view = viewOf(log);
  const tail = logTailOf({ log: view, highWatermark });
  return {
    ...tail,
    missingEnd,
    logStart: log.logStart,
    lastDeleted: lastDeletedOf(log),
    firstEpochs: firstEpochsOf(view, { tail, countMax: Infinity }),
    strandedEnd: strandedEndOf(broker),
  };
}

function compare(world: World, findings: Findings, { isExpired }: { isExpired: boolean }): void {
  const extension = mayElect(world.state, findings, { isExpired }) ? extensionOf(findings) : null;
  if (extension !== null) {
    const best = world.broker(extension.broker);
    const stranded = extension.extendFrom.flatMap((id) => world.broker(id).pending?.records ?? []);
    const epoch = lastEpochOf(best.log);
    while (includes(stranded, { epoch, offset: endOf(best.log) })) {
      best.log = appended(best.log, epoch, { isFlushed: true });
    }
  }
  const expired = isExpired ? findings.wait.reason : null;
  submit(world, { kind: "logEndsReported", partition: { ...PARTITION, ends: endsOf(world) }, expired });
}
