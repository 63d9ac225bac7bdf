/* What must happen during and after a scenario's fault (invariants 42 to 44). */
import type { PartitionFacts } from "../oracle/facts.ts";
import type { BrokerSlot } from "../world/hosts.ts";
import { Injector } from "./injector.ts";
import { type Outcome, POLL_MS, type Trial } from "./trial.ts";

/** The promise of docs/guarantees.md. */
export const RECOVERED_WITHIN_MS = 15_000;
export const FAULT_MS = 30_000;
/** The time for a second failure and its recovery. */
export const SECOND_FAILURE_MS = 2 * RECOVERED_WITHIN_MS;
/** With normal service, a producer waits no longer for an ack. Every fault delays commits by more. */
const NORMAL_LATENCY_MS = 500;
/** Longer than the default session timeout, and shorter. */
const PAUSES_MS = [5000, 5000, 3000];
const SECOND_FAULT_MS = 25_000;

export const noDemotion: Outcome = (trial, { endMs }) => void trial.runTo(endMs);

export const normalService: Outcome = (trial, { endMs }) => {
  const { scenario, hasSecondFailure } = trial.plan;
  if (!trial.runFor(RECOVERED_WITHIN_MS)) return;
  const checkedMs = (scenario.faultMs ?? FAULT_MS) - RECOVERED_WITHIN_MS - POLL_MS;
  trial.always(42, checkedMs, () => notAvoided(trial) ?? notNormal(trial));
  trial.mayReinstate = hasSecondFailure;
  if (hasSecondFailure) failSecondBroker(trial);
  expectReinstatement(trial, endMs);
};

/** The evidence accuses a healthy broker. */
export const revertedDemotion: Outcome = (trial, { endMs }) => {
  trial.culprits = trial.cluster.brokers.map(({ id }) => id);
  trial.mayReinstate = true;
  trial.runUntil(() => trial.demoted.length > 0 || trial.facts.nowMs >= endMs);
  trial.eventually(44, RECOVERED_WITHIN_MS, () => notReinstated(trial));
  trial.runTo(endMs);
};

/** No process fails and no election can help, so even the `acks=1` records must stay. */
export const nothingLost: Outcome = (trial, { endMs }) => {
  const { facts } = trial;
  const acked: { partition: PartitionFacts; offset: number; id: number }[] = [];
  trial.cluster.oracle.addInvariants([
    {
      acked(partition, { baseOffset, batch, topicId }) {
        if (baseOffset < 0 || facts.isVolatile(topicId)) return;
        const ids = partition.namesOf(batch.bytes, 0);
        for (const [place, id] of ids.entries()) acked.push({ partition, offset: baseOffset + place, id });
      },
    },
  ]);
  trial.mayReinstate = true;
  if (!trial.runTo(endMs)) return;
  trial.eventually(1, RECOVERED_WITHIN_MS, () => {
    const lost = acked.filter(({ partition, offset, id }) => {
      return partition.mirrors.get(partition.row?.leader ?? -1)?.idAt(offset) !== id;
    });
    return lost.length === 0 ? null : `${lost.length} of ${acked.length} acknowledged records are lost`;
  });
  expectReinstatement(trial, endMs);
};

/** Commits still wait for the degraded broker, but another leader serves reads and `acks=1` writes. */
export const replacedLeader: Outcome = (trial, { endMs }) => {
  if (!trial.runFor(RECOVERED_WITHIN_MS)) return;
  trial.always(42, endMs - trial.facts.nowMs - POLL_MS, () => {
    const led = trial.rows.find(({ leader }) => trial.culprits.includes(leader));
    return led === undefined ? null : `the hung broker ${led.leader} still leads partition ${led.partition}`;
  });
  expectReinstatement(trial, endMs);
};

/** A healthy broker pauses once while the degraded broker is demoted. */
export const unaffectedByPause: Outcome = (trial, faults) => {
  const second = startSecondFault(trial, faults);
  if (second === null) return;
  const pausedMs = trial.random.pick(PAUSES_MS);
  second.pauseOnce(pausedMs);
  if (!trial.runFor(pausedMs + RECOVERED_WITHIN_MS)) return;
  trial.always(42, faults.endMs - trial.facts.nowMs - POLL_MS, () => notAvoided(trial) ?? notNormal(trial));
  expectReinstatement(trial, faults.endMs);
};

/** A worse fault of another broker starts while the degraded broker is demoted. */
export const swappedAfter =
  (inject: (faults: Injector) => void): Outcome =>
  (trial, faults) => {
    const second = startSecondFault(trial, faults);
    if (second === null) return;
    const [{ id }] = second.victims as [BrokerSlot];
    trial.culprits = [...trial.culprits, id];
    trial.mayReinstate = true;
    inject(second);
    if (!trial.runFor(RECOVERED_WITHIN_MS)) return;
    trial.always(44, second.endMs - trial.facts.nowMs - POLL_MS, () => {
      const demoted = trial.demoted.join();
      return demoted === String(id) ? null : `brokers [${demoted}] are demoted instead of the slowest broker ${id}`;
    });
    expectReinstatement(trial, Math.max(faults.endMs, second.endMs));
  };

/** After the fault, every disk has slow fsyncs now and then. No commit awaits them, so no broker would be demoted. */
export const reinstatedDespiteSlowFsyncs: Outcome = (trial, faults) => {
  const { cluster, facts, plan, random } = trial;
  trial.eventually(42, RECOVERED_WITHIN_MS, () => notAvoided(trial));
  // The waits of the fault remain evidence for a while.
  if (!trial.runTo(faults.endMs + 5000)) return;
  trial.mayReinstate = true;
  const withinMs = plan.probationMs + RECOVERED_WITHIN_MS;
  const everyDisk = { victims: cluster.brokers, peer: faults.peer, endMs: facts.nowMs + withinMs };
  new Injector(cluster, everyDisk, random).slowFsyncsRepeatedly();
  trial.eventually(44, withinMs, () => notReinstated(trial));
};

/** Waits for the first demotion, and selects an in-sync broker of another node. Null if the run has failed. */
function startSecondFault(trial: Trial, { victims }: Injector): Injector | null {
  const { cluster, facts, random } = trial;
  trial.runFor(RECOVERED_WITHIN_MS);
  trial.fail(42, notAvoided(trial) ?? notNormal(trial));
  if (!trial.runFor(random.below(5000))) return null;
  const [first] = victims as [BrokerSlot];
  const inSync = trial.rows.flatMap(({ isr }) => isr.map((id) => cluster.brokers[id]!));
  const second = random.pick(inSync.filter(({ machine }) => machine !== first.machine));
  cluster.say(`second fault: broker ${second.id}`);
  facts.counters.faults++;
  return new Injector(cluster, { victims: [second], peer: first, endMs: facts.nowMs + SECOND_FAULT_MS }, random);
}

function expectReinstatement(trial: Trial, faultEndMs: number): void {
  trial.runTo(faultEndMs);
  trial.mayReinstate = true;
  trial.eventually(44, 2 * trial.plan.probationMs + RECOVERED_WITHIN_MS, () => notReinstated(trial));
}

function failSecondBroker(trial: Trial): void {
  const { cluster, facts } = trial;
  const shrunk = trial.rows.find(({ isr, replicas }) => isr.length < replicas.length);
  if (shrunk === undefined) return;
  const second = cluster.brokers[trial.random.pick(shrunk.isr)]!;
  cluster.crashBroker(second);
  facts.counters.secondFailures++;
  trial.eventually(44, RECOVERED_WITHIN_MS, () => {
    const row = trial.rows.find(({ isr }) => isr.filter((id) => id !== second.id).length < 2);
    return row === undefined
      ? null
      : `partition ${row.partition} has the ISR [${row.isr.join()}] after a second failure`;
  });
  const { committed } = facts.partition(shrunk.topicId, shrunk.partition);
  const end = committed.length;
  trial.eventually(44, RECOVERED_WITHIN_MS, () => (committed.length > end ? null : "commits do not resume"));
  cluster.startBroker(second);
}

function notAvoided(trial: Trial): string | null {
  if (!trial.plan.scenario.isFenced) return trial.demoted.length > 0 ? null : "no broker is demoted";
  for (const id of trial.culprits) {
    const replicas = trial.cluster.brokers[id]!.life?.broker.gateway?.broker.replicas;
    const led = trial.rows.find(({ topicId, partition }) => {
      const replica = replicas?.get(topicId, partition);
      return replica?.role === "leader" && !replica.isSuspended;
    });
    if (led !== undefined) return `the fenced broker ${id} still leads partition ${led.partition}`;
  }
  return null;
}

function notNormal({ client }: Trial): string | null {
  const slow = client.producers.find(({ commitWaitMs }) => commitWaitMs > NORMAL_LATENCY_MS);
  return slow === undefined ? null : `${slow.name} has waited ${Math.round(slow.commitWaitMs)} ms for a commit`;
}

function notReinstated({ demoted }: Trial): string | null {
  return demoted.length === 0 ? null : `brokers ${demoted.join()} stay demoted`;
}
