import {
  type BrokerEpoch,
  higherOffset,
  type Incarnation,
  lowerOffset,
  type Offset,
  offset,
  type StorageId,
} from "#base/ids.ts";
import { RECOVERY_EPOCHS_AHEAD } from "#contract/damage.ts";
import { NO_LOSS } from "#contract/known-loss.ts";
import { missingEndOf } from "../../../broker/storage/directory/decide/opened-checkpoint.ts";
import { isAlive } from "../../../controller/machine/state.ts";
import type { Fault, Outage } from "../bounds.ts";
import { PARTITION, registered } from "../controller.ts";
import { endOf, has, intactRecordsOf, type Log, type RecordId, synced, truncated } from "../log.ts";
import { applyRow, publishRow, submit } from "../metadata.ts";
import { type Broker, emptyBroker, type Step, type World } from "../world.ts";
import { setProgress } from "./leader.ts";

/** What a fault leaves on a broker's disk. */
interface Remains {
  readonly outage: Outage;
  readonly log: Log;
  /** The intact records after a gap. */
  readonly stranded?: readonly RecordId[];
  readonly isTorn?: true;
}

const OUTAGE_LABELS: Readonly<Record<Outage, string>> = {
  stop: "stops cleanly",
  crash: "crashes",
  powerLoss: "loses power",
  diskLoss: "loses its disk",
};

/** The faults of a running broker. */
export function* faultSteps(world: World, broker: Broker): Generator<Step> {
  const { id, log } = broker;
  const { faults } = world.bounds;
  if (!world.row.replicas.includes(id) && !world.row.removed.includes(id)) return;
  for (const remains of faults.flatMap((fault) => remainsOf(broker, fault))) {
    const isUnclean = remains.outage === "crash" || remains.outage === "powerLoss";
    for (const checkpoint of new Set([broker.highWatermark, ...(isUnclean ? [broker.checkpoint] : [])])) {
      const label = (): string =>
        `FAULT: broker ${id} ${OUTAGE_LABELS[remains.outage]}${remains.isTorn ? " in a write" : ""}`;
      yield { label, uses: "faults", run: (next) => goDown(next, next.broker(id), { ...remains, checkpoint }) };
    }
  }
  if (faults.includes("delay") && broker.stream === "current") {
    const label = (): string => `FAULT: the control stream of broker ${id} is delayed`;
    yield { label, uses: "faults", run: (next) => void (next.broker(id).stream = "delayed") };
  }
  if (!faults.includes("damage") || log.damagedOffset !== null) return;
  for (const { offset: damagedOffset } of intactRecordsOf(log, log.logStart)) {
    const label = (): string => `FAULT: offset ${damagedOffset} is damaged on broker ${id}`;
    yield { label, uses: "faults", run: (next) => void (next.broker(id).log = { ...log, damagedOffset }) };
  }
}

export function* recoverySteps({ bounds: { recoversFrom }, row }: World): Generator<Step> {
  if (recoversFrom === undefined || row.leaderEpoch >= RECOVERY_EPOCHS_AHEAD) return;
  yield {
    label: () => `FAULT: the metadata is lost, and is recovered from the ${recoversFrom} row`,
    run(next) {
      const source = recoversFrom === "first" ? 0 : next.stateIndex;
      next.stateIndex = next.controller.recovered(next.stateIndex, { source });
      publishRow(next);
    },
  };
}

function remainsOf({ log, leadership, highWatermark }: Broker, fault: Fault): Remains[] {
  const shorterLogs = (first: Offset): Log[] =>
    Array.from({ length: endOf(log) - first }, (_, at) => truncated(log, offset(first + at)));
  const tearsOf = (logs: readonly Log[]): Remains[] =>
    logs.flatMap((rest) => {
      const tear = { outage: "powerLoss", log: rest, isTorn: true } as const;
      const stranded = intactRecordsOf(log, endOf(rest) + 1);
      return stranded.length === 0 ? [tear] : [tear, { ...tear, stranded }];
    });
  switch (fault) {
    case "stop":
      return [{ outage: fault, log: synced(log) }];
    case "crash":
    case "diskLoss":
      return [{ outage: fault, log }];
    case "lostEnd":
      return shorterLogs(log.logStart).map((rest) => ({ outage: "crash", log: rest }));
    case "powerLoss":
      return [log, ...shorterLogs(log.syncedEnd)].map((rest) => ({ outage: fault, log: synced(rest) }));
    case "gap":
      return shorterLogs(log.syncedEnd)
        .slice(0, -1)
        .map((rest) => ({ outage: "powerLoss", log: synced(rest), stranded: intactRecordsOf(log, endOf(rest) + 1) }));
    case "tornTail":
      // A leader pushes a record before it has synced it, but does not commit it.
      return tearsOf([
        log,
        ...(leadership === null ? [] : shorterLogs(higherOffset(highWatermark, leadership.epochStart))),
      ]);
    case "damagedTail":
      return tearsOf(shorterLogs(log.logStart));
    case "lag":
    case "delay":
    case "damage":
      return [];
  }
}

function goDown(world: World, broker: Broker, remains: Remains & { checkpoint: Offset }): void {
  const { outage, log, stranded = [], isTorn = false, checkpoint } = remains;
  const { id, missingEnd, wasSpare } = broker;
  if ((outage === "crash" || isTorn) && checkpoint <= endOf(log)) {
    const hasVanished = (record: RecordId): boolean => has(broker.log, record) && !has(log, record);
    world.ledger = world.ledger.map((record) => (hasVanished(record) ? { ...record, hasVanished: true } : record));
  }
  const records = [...(broker.pending?.records ?? []), ...stranded];
  const pending = records.length === 0 ? null : { records, loss: broker.pending === null ? NO_LOSS : null };
  const disk = outage === "diskLoss" ? {} : { log, checkpoint, missingEnd, pending, wasSpare };
  Object.assign(broker, emptyBroker(id), disk, { outage, isTorn });
  for (const other of world.brokers) {
    if (other.leadership !== null) setProgress(other, id, { ...other.leadership.followers[id]!, isAligned: false });
  }
}

/** The steps for a broker that is down, or whose control stream is delayed. */
export function* absenceSteps(world: World, { id, outage }: Broker): Generator<Step> {
  const { incarnation } = world.state.brokers.get(id)!;
  if (isAlive(world.state, id)) {
    const brokers = [{ broker: id, incarnation }];
    yield {
      label: () => `the controller fences broker ${id}`,
      isAutomatic: true,
      run: (next) => void submit(next, { kind: "brokersLost", cause: "session-timeout", brokers }),
    };
  }
  yield {
    label: () => (outage === null ? `broker ${id} receives the current metadata` : `broker ${id} starts`),
    run(next) {
      const broker = next.broker(id);
      if (outage === null) submit(next, registered(id, {}));
      else restart(next, broker, incarnation);
      broker.outage = null;
      broker.stream = "current";
      applyRow(next, broker);
      submit(next, { kind: "circumstancesChanged" });
    },
  };
}

function restart(world: World, broker: Broker, previous: Incarnation): void {
  const { id, outage, isTorn, log, checkpoint, missingEnd } = broker;
  broker.isTorn = false;
  const logEnd = endOf(log);
  broker.missingEnd = missingEndOf({ logEnd }, { highWatermark: checkpoint, missingEnd, isVerified: true });
  broker.checkpoint = lowerOffset(checkpoint, logEnd);
  broker.highWatermark = higherOffset(broker.checkpoint, log.logStart);
  for (const other of world.brokers) outdateProposal(other, broker);
  const registration = {
    incarnation: "next" as Incarnation,
    damaged: isTorn || checkpoint > logEnd ? [PARTITION] : [],
    ...(isTorn && checkpoint <= logEnd ? { torn: [PARTITION] } : {}),
    cleanStopOf: outage === "stop" ? previous : null,
    ...(outage === "diskLoss"
      ? { storageId: "empty" as StorageId }
      : { predecessors: [{ incarnation: previous, hasPageCache: outage !== "powerLoss" }] }),
  };
  submit(world, registered(id, registration));
}

/** The model gives a new process the same broker epoch, so a delayed proposal gets an older one instead. */
function outdateProposal(leader: Broker, { id }: Pick<Broker, "id">): void {
  if (!leader.leadership?.pendingIsr) return;
  const { pendingIsr } = leader.leadership;
  const isr = pendingIsr.proposal.isr.map((one) =>
    one.broker === id ? { ...one, brokerEpoch: 0 as BrokerEpoch } : one,
  );
  leader.leadership = {
    ...leader.leadership,
    pendingIsr: { ...pendingIsr, proposal: { ...pendingIsr.proposal, isr } },
  };
}
