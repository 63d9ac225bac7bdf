import { brokerId } from "#base/ids.ts";
import { Injector } from "./injector.ts";
import { FAULT_MS, SECOND_FAILURE_MS } from "./outcomes.ts";
import { POLL_MS, type Trial } from "./trial.ts";

/** Injects the scenario's fault into a cluster with normal service, and checks the outcome. */
export function runScenario(trial: Trial): void {
  if (warmUp(trial)) trial.plan.scenario.expect(trial, inject(trial));
}

/** Starts the clients once the controller knows all brokers and nodes, and waits until brokers collect evidence. */
function warmUp(trial: Trial): boolean {
  const { client, cluster, facts } = trial;
  trial.runUntil(() => facts.registry.size === cluster.brokers.length);
  const racks = cluster.brokers.map(({ id, machine: { name } }) => ({ broker: brokerId(id), rack: name, node: name }));
  client.admin({ kind: "setRacks", racks });
  trial.runFor(POLL_MS);
  client.start();
  // A forced election can only lose recent records, so they must be frequent.
  client.addProducer(trial.plan.topic, { acks: 1, isIdempotent: false, intervalMs: 500 });
  return trial.runFor(trial.random.between(6000, 8000));
}

function inject(trial: Trial): Injector {
  const { cluster, facts, random } = trial;
  const { scenario, affectsNode, hasSecondFailure } = trial.plan;
  const { brokers } = cluster;
  const { leader, replicas } = random.pick(trial.rows);
  const follower = random.pick(replicas.filter((id) => id !== leader));
  const link = random.shuffled([leader, follower]);
  const [victim, peer] = [brokers[link[0]!]!, brokers[link[1]!]!];
  const victims = affectsNode ? brokers.filter(({ machine }) => machine === victim.machine) : [victim];
  // A broker that cannot replicate is of use only after its fault, so that fault ends with the second failure.
  const durationMs = (scenario.faultMs ?? FAULT_MS) + (hasSecondFailure && scenario.replicates ? SECOND_FAILURE_MS : 0);
  const faults = new Injector(cluster, { victims, peer, endMs: facts.nowMs + durationMs }, random);
  trial.culprits = scenario.isLink ? link : victims.map(({ id }) => id);
  cluster.say(`fault ${scenario.name}: brokers ${trial.culprits.join()}`);
  facts.counters.faults++;
  scenario.inject(faults, trial);
  return faults;
}
