/*
 * Measures failover on Kubernetes, in the container that main.ts starts. bench/README.md has the method.
 *   failover.ts KUBECONFIG IMAGE_TAG ROUNDS
 */
import type { V1Pod } from "@kubernetes/client-node";
import { describeMachine } from "../../../harness/measurement/machine.ts";
import { summarise } from "../../../harness/measurement/statistics.ts";
import { type Broker, metadata } from "../../../harness/protocol/requests.ts";
import { withConnection } from "../../../harness/systems/system.ts";
import { failoverMs, untilInSync } from "../../../harness/measurement/probe.ts";
import { KIND_VERSION, KUBERNETES_VERSION } from "../../../harness/kubernetes/settings.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import { killContainer } from "../containers.ts";
import type { Context } from "../context.ts";
import { connect, install } from "../installation.ts";
import { isPodReady, nodeOf } from "../kube.ts";
import { setProbation } from "../probation.ts";
import { exitWithCaller } from "../scenario-container.ts";

type Undo = () => Promise<void>;

interface Fault {
  readonly figure: string;
  /** Whether the leader is on the node of the active operator. */
  readonly isBesideOperator: boolean;
  strike(context: Context, leader: V1Pod): Promise<Undo | void>;
}

const loseNode: Fault["strike"] = ({ nodes }, leader) => nodes.partition(nodeOf(leader));

const FAULTS: readonly Fault[] = [
  { figure: "a leader's process is killed", isBesideOperator: false, strike: (_, leader) => killContainer(leader) },
  { figure: "a leader's node is lost", isBesideOperator: false, strike: loseNode },
  { figure: "the node of a leader and of the active operator is lost", isBesideOperator: true, strike: loseNode },
];

const print = (line: string): void => void process.stdout.write(`${line}\n`);

async function brokersOf(context: Context): Promise<Broker[]> {
  const [host = "", port] = (await context.bootstrap()).split(":");
  const { brokers } = await withConnection({ host, port: Number(port) }, (connection) => metadata(connection, null));
  const nodes = new Set((await context.kube.brokerPods(context.cluster)).map(nodeOf));
  if (brokers.length !== 3 || nodes.size !== 3) throw new Error("the Cluster needs three brokers on three nodes");
  return brokers;
}

/** Measures one failover on a new topic, and waits until the brokers and both operators have recovered. */
async function round(context: Context, brokers: readonly Broker[], fault: Fault): Promise<number> {
  const { kube, cluster, operatorNamespace } = context;
  const topic = `failover-${Date.now()}`;
  const recovery: { undo?: Undo | void } = {};
  const strike = async (leaderIds: readonly number[]): Promise<void> => {
    const operatorNode = nodeOf(await kube.activeOperator(operatorNamespace));
    for (const id of new Set(leaderIds)) {
      const leader = await kube.brokerPod(cluster, id);
      if ((nodeOf(leader) === operatorNode) !== fault.isBesideOperator) continue;
      recovery.undo = await fault.strike(context, leader);
      return;
    }
    throw new Error(`${fault.figure}: no leader is on a suitable node`);
  };
  let gapMs: number;
  try {
    gapMs = await failoverMs(brokers, topic, strike);
  } finally {
    await recovery.undo?.();
  }
  await untilInSync(brokers, topic);
  await context.whole(topic);
  await until("both operators are ready", async () => (await kube.operatorPods(operatorNamespace)).every(isPodReady));
  return gapMs;
}

async function main([kubeconfigFile = "", tag = "", rounds]: readonly string[]): Promise<void> {
  exitWithCaller();
  const { context } = await connect(kubeconfigFile);
  await install(context, [`image.tag=${tag}`]);
  // A broker that returns from a partition is demoted. The probation only delays the next round.
  await setProbation(context, 1000);
  const brokers = await brokersOf(context);
  print(`Kubernetes ${KUBERNETES_VERSION} on kind ${KIND_VERSION}, ${describeMachine()}`);
  for (const fault of FAULTS) {
    const gapsMs: number[] = [];
    while (gapsMs.length < Number(rounds)) {
      gapsMs.push(Math.round(await round(context, brokers, fault)));
      print(`  round ${gapsMs.length}: ${gapsMs.at(-1)} ms`);
    }
    const { median, least, greatest } = summarise(gapsMs);
    print(`${fault.figure}: ${median} ms (${least} … ${greatest})`);
  }
}

try {
  await main(process.argv.slice(2));
  process.exit(0);
} catch (error) {
  process.stderr.write(`bench: ${Error.isError(error) ? error.message.split("\n")[0] : String(error)}\n`);
  process.exit(1);
}
