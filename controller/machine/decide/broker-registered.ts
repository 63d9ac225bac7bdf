import { type BrokerEpoch, brokerEpoch } from "#base/ids.ts";
import { CONTRACT_VERSION, type Registration } from "#contract/control.ts";
import { pendingCheckOf } from "#contract/loss-check.ts";
import { INTACT } from "#contract/partition-damage.ts";
import { brokersWithCopies, hasAckedAllCommits } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { backupMismatch } from "../backup/broker-support.ts";
import type { Change } from "../changes.ts";
import { withDamage } from "../damage.ts";
import { type Decision, decided } from "../decision.ts";
import { demotionAfterRestart } from "../demotion/demoted-brokers.ts";
import type { Event } from "../events.ts";
import { internalTopicsAfterGrowth } from "../internal-topic-growth.ts";
import { checkAfterReturn } from "../log-comparison/loss-check.ts";
import type { Election, Intent } from "../next-row/intent.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { isOldBroker, OLDEST_RELEASE } from "../old-brokers.ts";
import { hasDiskDamage, hasStoppedCleanly, hasTear, registrationCommits, remainderOf } from "../restart.ts";
import { withIncomplete, withTorn, withUncompared } from "../standing/transitions.ts";
import { partitionsWhere, type BrokerRecord, type State, UNKNOWN_STORAGE } from "../state.ts";
import { successorsOf } from "../successors.ts";
import { recordedStore } from "../tiering/broker-store.ts";
import { storeMismatch } from "../tiering/store-location.ts";

/**
 * A broker dialled and said who it is. The same process again changes nothing, except that it is no longer fenced, and
 * that its entry is completed: it may have been rebuilt from what others knew, or made by an older controller.
 * A new process: what it lost is taken out of the rows first; then it gets its epoch and its entry.
 */
export function decideBrokerRegistered(state: State, event: Extract<Event, { kind: "brokerRegistered" }>): Decision {
  const { registration } = event;
  const refusal = refusalOf(state, registration);
  if (refusal !== null) return decided([], refusal);
  const known = state.brokers.get(registration.brokerId) ?? null;
  if (known !== null && known.incarnation === registration.incarnation) {
    const isWhole =
      known.storageId !== UNKNOWN_STORAGE &&
      isSameText(known.abilities, registration.abilities) &&
      known.objectStore?.location === registration.objectStore?.location &&
      known.release === registration.release &&
      known.heapLimitBytes === registration.heapLimitBytes;
    const broker = isWhole ? { ...known, isFenced: false } : recordOf(registration, known.epoch, known);
    const changes: Change[] = known.isFenced || !isWhole ? [{ kind: "broker", broker }] : [];
    const checks = known.isFenced ? checksAfterReconnection(state, known) : [];
    return decided([...checks, ...changes], { kind: "registered", brokerEpoch: known.epoch });
  }
  const epoch = brokerEpoch(state.nextBrokerEpoch);
  const entry: Change[] = [
    { kind: "nextBrokerEpoch", value: epoch + 1 },
    { kind: "broker", broker: recordOf(registration, epoch, known) },
  ];
  const consequences = known === null ? internalTopicsAfterGrowth(state) : consequencesOf(state, known, registration);
  const commits = registrationCommits({ consequences, entry });
  return { commits, answer: { kind: "registered", brokerEpoch: epoch } };
}

const isSameText = (a: readonly string[] = [], b: readonly string[] = []): boolean => a.join() === b.join();

function refusalOf(state: State, registration: Registration) {
  const refuse = (code: "WRONG_VERSION" | "WRONG_CLUSTER", reason: string) =>
    ({ kind: "registrationRefused", code, reason }) as const;
  if (registration.contractVersion !== CONTRACT_VERSION) {
    const versions = `${registration.contractVersion}, but the controller uses ${CONTRACT_VERSION}`;
    return refuse("WRONG_VERSION", `broker ${registration.brokerId} uses contract version ${versions}`);
  }
  if (isOldBroker(registration)) {
    const why = `runs a version older than ${OLDEST_RELEASE}, which this controller does not support`;
    return refuse("WRONG_VERSION", `broker ${registration.brokerId} ${why}; upgrade the broker`);
  }
  if (registration.clusterId !== "" && registration.clusterId !== state.clusterId) {
    const belongs = `belongs to cluster ${registration.clusterId}, but this is cluster ${state.clusterId}`;
    return refuse("WRONG_CLUSTER", `the data directory of broker ${registration.brokerId} ${belongs}`);
  }
  const mismatch = storeMismatch(state, registration) ?? backupMismatch(state, registration);
  return mismatch === null ? null : refuse("WRONG_CLUSTER", mismatch);
}

/** A drain, a demotion, and the rack and node that the operator has set all outlive the broker's process. */
function recordOf(registration: Registration, epoch: BrokerEpoch, known: BrokerRecord | null): BrokerRecord {
  const demotion = known === null ? undefined : demotionAfterRestart(known, registration);
  return {
    id: registration.brokerId,
    incarnation: registration.incarnation,
    epoch,
    endpoints: registration.endpoints,
    http: registration.http,
    rack: registration.rack ?? known?.rack ?? null,
    isFenced: false,
    isShuttingDown: false,
    storageId: registration.storageId,
    bootId: registration.bootId,
    device: registration.device,
    mountId: registration.mountId,
    isDraining: known?.isDraining ?? false,
    ...(demotion === undefined ? {} : { demotion }),
    ...(known?.replacement === undefined ? {} : { replacement: known.replacement }),
    ...(known?.node === undefined ? {} : { node: known.node }),
    ...(known?.setAside === undefined ? {} : { setAside: known.setAside }),
    ...(registration.abilities === undefined ? {} : { abilities: registration.abilities }),
    ...(registration.release === undefined ? {} : { release: registration.release }),
    ...(registration.heapLimitBytes === undefined ? {} : { heapLimitBytes: registration.heapLimitBytes }),
    ...(registration.objectStore === undefined
      ? {}
      : { objectStore: recordedStore(registration.objectStore, known?.objectStore) }),
  };
}

function checksAfterReconnection(state: State, { id: broker, epoch: brokerEpoch }: BrokerRecord): Change[] {
  return partitionsWhere(state, ({ lossCheck }) => lossCheck !== undefined).flatMap(({ row }) => {
    const lossCheck = checkAfterReturn(state, row, { broker, brokerEpoch, isIntact: true });
    return lossCheck === row.lossCheck ? [] : rowChanges(state, row, { draft: { ...row, lossCheck } });
  });
}

function checkAfterRestart(state: State, { row, known, registration }: Restart): PartitionRow["lossCheck"] {
  if (row.lossCheck === undefined) return undefined;
  // The row's `synced` describes its current members. The check remembers whether the absent replica had synced.
  const synced = pendingCheckOf(row)?.awaited.find(({ broker }) => broker === known.id)?.isSynced === true;
  const isIntact =
    known.storageId !== UNKNOWN_STORAGE && remainderOf(known, registration, { ...row, synced }) === "whole";
  return checkAfterReturn(state, row, { broker: known.id, brokerEpoch: brokerEpoch(state.nextBrokerEpoch), isIntact });
}

function consequencesOf(state: State, known: BrokerRecord, registration: Registration): Change[] {
  const changes: Change[] = [];
  const successors = known.isFenced ? null : successorsOf(state, new Set([known.id]));
  for (const { row } of partitionsWhere(state, ({ replicas }) => replicas.includes(known.id))) {
    const damaged = damageAfterRestart(row, known, registration);
    const base = damaged === row.damaged ? row : { ...row, damaged };
    const lossCheck = checkAfterRestart(state, { row: base, known, registration });
    const draft = lossCheck === row.lossCheck ? base : { ...base, lossCheck };
    const election = { kind: "members", successor: successors?.get(row) } as const;
    const intent = intentAfterRestart({ row: draft, known, registration }, election);
    if (intent !== null || draft !== row) changes.push(...rowChanges(state, row, intent ?? { draft }));
  }
  return changes;
}

/**
 * Damage stays until the broker reports otherwise, unless its disk is empty. That includes a failure, which the
 * previous process may have been unable to store.
 */
function damageAfterRestart(
  row: PartitionRow,
  known: BrokerRecord,
  registration: Registration,
): PartitionRow["damaged"] {
  if (row.damaged === undefined) return undefined;
  return remainderOf(known, registration, row) === "gone" ? withDamage(row, known.id, INTACT) : row.damaged;
}

interface Restart {
  readonly row: PartitionRow;
  readonly known: BrokerRecord;
  readonly registration: Registration;
}

/** What the restart means for the replica's standing and for the leader; null if it means nothing. */
function intentAfterRestart({ row, known, registration }: Restart, election: Election): Intent | null {
  const broker = known.id;
  if (!hasAckedAllCommits(row, broker)) return null;
  const remainder = remainderOf(known, registration, row);
  if (remainder !== "whole") {
    const out = remainder === "gone" ? { gone: [broker] } : { notWhole: [broker] };
    const draft = hasDiskDamage(known, registration, row) ? withIncomplete(row, [broker]) : row;
    return { draft, membership: { isr: row.isr, ...out }, election };
  }
  if (!hasStoppedCleanly(known, registration) && brokersWithCopies(row).length > 1) {
    // The replica stays in the ISR or ELR, but leads only after its log was compared.
    const uncompared = withUncompared(row, broker);
    const draft = hasTear(known, registration, row) ? withTorn(uncompared, broker) : uncompared;
    return row.leader === broker ? { draft, deposesLeader: true, membership: { isr: row.isr }, election } : { draft };
  }
  // The previous process may have appended records that no other replica has.
  return row.leader === broker ? { draft: row, startsLeaderEpoch: true } : null;
}
