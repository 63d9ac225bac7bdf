import { isAutomatic } from "#contract/demotion.ts";
import {
  type BrokerOverview,
  type ClusterOverview,
  demotedBrokers,
  NO_TALLY,
  listNames,
  usedStoreOf,
  vacatedBrokers,
} from "../../../ports/cluster-overview.ts";
import type { Tally } from "../../../ports/tally.ts";
import { blockingBrokerOf, blockingDemotionText, isRunningDemoted } from "../demotion/blocking-demotion.ts";
import { type BrokerPod, isPermanentlyStuck, sidecarProblemOf } from "../observation/pods.ts";

export interface RollInput {
  /** Pods that exist, in any order. */
  readonly pods: readonly BrokerPod[];
  /** Brokers that there are to be. */
  readonly brokers: readonly number[];
  /** Of the StatefulSet, once it has seen its newest template; null before. */
  readonly updateRevision: string | null;
  /** Null while the controller is not active. The state of the partitions is then unknown, so the roll waits. */
  readonly status: ClusterOverview | null;
  /** Brokers that have a session. */
  readonly alive: ReadonlySet<number>;
  /** Partitions led, by broker. */
  readonly leads: ReadonlyMap<number, number>;
  /** There is a template to go back to. */
  readonly hasPreviousTemplate: boolean;
  /** Brokers that tell clients an address that is theirs no more: they read it at their start only. */
  readonly astray: ReadonlySet<number>;
  /** See `brokersWithNewAddresses`. */
  readonly newAddresses: readonly number[];
  /** Why the pods of these brokers must not be deleted. */
  readonly holds: ReadonlyMap<number, RestartHold>;
  /** Whether the new pod template can be why this pod does not start. Otherwise the roll only waits for the pod. */
  readonly mayBlameTemplate: (pod: BrokerPod) => boolean;
  /** Brokers whose pods wait for room on a node, and would take the node of a broker that restarts. */
  readonly awaitingNodes: ReadonlySet<number>;
  /** The brokers of a node may restart together. */
  readonly restartsNodes: boolean;
  /** It was rolling when it was last looked at, and is until everybody is back. */
  readonly wasRolling: boolean;
  /** Wall clock, for what Kubernetes says since when it is. */
  readonly nowMs: number;
}

export interface RestartHold {
  readonly reason: "ClaimDeleted" | "ReplacingVolumes";
  readonly message: string;
}

type WaitReason = "WaitingForISR" | "WaitingForBroker" | "WaitingForRepair" | "Rolling" | RestartHold["reason"];

export type RollPlan =
  | { readonly kind: "upToDate" }
  /** Delete these pods: SIGTERM moves their leaders away. */
  | { readonly kind: "replace"; readonly pods: readonly BrokerPod[]; readonly message: string }
  | {
      readonly kind: "wait";
      readonly reason: WaitReason;
      readonly message: string;
      readonly awaitsDemotion?: true;
      readonly needsAdministrator?: boolean;
    }
  /** The first broker does not start with this pod template, so the previous template must be restored. */
  | { readonly kind: "rollback"; readonly message: string };

/** The last broker of a roll that is away for longer is lost, not restarting. */
const RETURN_MS_MAX = 60_000;

const wait = (reason: WaitReason, message: string): RollPlan => ({
  kind: "wait",
  reason,
  message,
});

/**
 * A vacated broker does not block a roll, and gets the new pod template last. If it has that template earlier, the
 * template may be why it is down, so the roll waits: otherwise healing would let the template stop one broker after
 * another. The roll also waits for a vacated broker that needs a node.
 */
export function planRoll(input: RollInput): RollPlan {
  const vacated = new Set(vacatedBrokers(input.status).filter((broker) => !input.awaitingNodes.has(broker)));
  const old = input.pods.filter((pod) => pod.revision !== input.updateRevision);
  const areOthersDone = old.every((pod) => vacated.has(pod.broker));
  const isSkipped = (broker: number): boolean =>
    vacated.has(broker) && (areOthersDone || old.some((pod) => pod.broker === broker));
  const plan = planRestarts({
    ...input,
    pods: input.pods
      .filter((pod) => !isSkipped(pod.broker))
      .map((pod) => ignoringDemotion(ignoringOldSidecar(pod, input), input)),
    brokers: input.brokers.filter((broker) => !isSkipped(broker)),
  });
  // A volume replacement holds the other brokers, and may itself wait for the vacated broker to run.
  const areOthersHeld = !areOthersDone && old.every(({ broker }) => vacated.has(broker) || input.holds.has(broker));
  const isLast = plan.kind === "upToDate" || (plan.kind === "wait" && areOthersHeld);
  return isLast ? (replaceDown(input, old) ?? plan) : plan;
}

/**
 * A broker beside a failing sidecar still serves, so it restarts in turn like a ready broker. The roll does not wait
 * for the sidecar of an old pod template, because the new template may be the fix.
 */
function ignoringOldSidecar(pod: BrokerPod, { updateRevision, alive }: RollInput): BrokerPod {
  const isServing = pod.unreadySidecar !== undefined && alive.has(pod.broker);
  return isServing && pod.revision !== updateRevision ? { ...pod, isReady: true } : pod;
}

const ignoringDemotion = (pod: BrokerPod, { status }: RollInput): BrokerPod =>
  pod.unreadySidecar === undefined && isRunningDemoted(pod, status) ? { ...pod, isReady: true } : pod;

/**
 * One broker or node at a time, and the next only when every partition it hosts, and every one that those before it
 * host, is whole. A pod is outdated when its revision is not the StatefulSet's newest. Level-based: nothing is
 * remembered between two calls.
 */
function planRestarts(input: RollInput): RollPlan {
  const { updateRevision } = input;
  if (updateRevision === null)
    return wait("Rolling", "The StatefulSet controller has not observed the new pod template yet.");
  const old = input.pods.filter((pod) => pod.revision !== updateRevision);
  const renewed = input.pods.filter((pod) => pod.revision === updateRevision);
  const stuck = renewed.filter((pod) => isPermanentlyStuck(pod, input.nowMs));
  const broken = stuck.find(input.mayBlameTemplate);
  const isProven = renewed.some((pod) => pod.isReady);
  if (broken !== undefined && !isProven && old.length > 0 && input.hasPreviousTemplate) {
    return { kind: "rollback", message: says(broken) };
  }
  const outdated = input.pods.filter((pod) => old.includes(pod) || input.astray.has(pod.broker));
  if (outdated.length === 0) return planOfRest(input, stuck[0]);
  const down = replaceDown(input, old);
  if (down !== null) return down;
  const away = outdated.find((pod) => pod.isTerminating);
  if (away !== undefined) return wait("Rolling", `Broker ${away.broker} is shutting down.`);
  if (outdated.every(({ broker }) => input.holds.has(broker))) {
    const { reason, message } = input.holds.get(outdated[0]!.broker)!;
    return wait(reason, `The rolling restart is paused. ${message}`);
  }
  return planNext(input, outdated);
}

/** All pods have the newest template. The roll ends when every replica that may join its ISR has done so. */
function planOfRest(input: RollInput, broken: BrokerPod | undefined): RollPlan {
  if (broken !== undefined) return wait("WaitingForBroker", says(broken));
  const { pods, status } = input;
  if (!input.wasRolling) return { kind: "upToDate" };
  if (status === null) return wait("WaitingForISR", "The controller is not active.");
  const missing = missingBrokers(input);
  if (missing.length > 0) return wait("Rolling", `Broker ${missing.join(", ")} has no pod yet.`);
  const away = pods.find((pod) => !pod.isReady || !input.alive.has(pod.broker));
  if (away !== undefined && !away.isReady && !input.alive.has(away.broker)) {
    const isLost = input.nowMs - away.waitsSinceMs >= RETURN_MS_MAX;
    return wait(isLost ? "WaitingForBroker" : "Rolling", `Broker ${away.broker} is not ready yet.`);
  }
  const held = status.partitions.lagging;
  if (held.count > 0) return wait("Rolling", `All brokers have restarted; not yet in sync: ${listNames(held)}.`);
  return away === undefined ? { kind: "upToDate" } : wait("Rolling", `Broker ${away.broker} is not ready yet.`);
}

function missingBrokers({ pods, brokers }: RollInput): readonly number[] {
  const present = new Set(pods.map(({ broker }) => broker));
  return brokers.filter((broker) => !present.has(broker));
}

const says = (pod: BrokerPod, state = "has not come back"): string =>
  sidecarProblemOf(pod) ??
  `Broker ${pod.broker} (pod ${pod.name}) ${state}: ${pod.waitsFor}` +
    `${pod.waitsMessage === "" ? "" : ` (${pod.waitsMessage})`}.`;

/** Brokers that serve nobody and would start on an old template: nothing is lost by replacing them at once. */
function replaceDown(input: RollInput, outdated: readonly BrokerPod[]): RollPlan | null {
  const down = outdated.filter((pod) => !pod.isReady && !pod.isTerminating && !input.holds.has(pod.broker));
  const idle = down.filter((pod) => !input.alive.has(pod.broker));
  if (idle.length > 0) {
    const message = `Restarting ${listed(idle)}: not ready, and on an old pod template.`;
    return { kind: "replace", pods: idle, message };
  }
  const { status } = input;
  const catchingUp = down.find(
    (pod) =>
      status !== null && tallyOf(status, pod, "dependent").count + tallyOf(status, pod, "lastIntactCopies").count === 0,
  );
  if (catchingUp === undefined) return null;
  return {
    kind: "replace",
    pods: [catchingUp],
    message: `Restarting ${listed([catchingUp])}: not ready, and on an old pod template.`,
  };
}

const listed = (pods: readonly BrokerPod[]): string =>
  `broker${pods.length === 1 ? "" : "s"} ${pods.map(({ broker }) => broker).join(", ")}`;

const brokerOf = ({ brokers }: ClusterOverview, pod: BrokerPod): BrokerOverview | undefined =>
  brokers.find(({ id }) => id === pod.broker);

const tallyOf = (
  status: ClusterOverview,
  pod: BrokerPod,
  which: "underReplicated" | "behind" | "dependent" | "lastIntactCopies",
): Tally => brokerOf(status, pod)?.[which] ?? NO_TALLY;

function planNext(input: RollInput, outdated: readonly BrokerPod[]): RollPlan {
  const { status } = input;
  if (status === null) return wait("WaitingForISR", "The controller is not active, so no broker is restarted.");
  const missing = missingBrokers(input);
  if (missing.length > 0) return wait("WaitingForBroker", `Broker ${missing.join(", ")} has no pod yet.`);
  const notReady = input.pods.find((pod) => !pod.isReady);
  if (notReady !== undefined) return waitsForBroker(notReady, status, input.nowMs);
  const silent = input.pods.find((pod) => !input.alive.has(pod.broker));
  if (silent !== undefined)
    return wait("WaitingForBroker", `Broker ${silent.broker} has no session with the controller.`);
  // A broker without OAuth keys has none to lose. Restarting any other could leave OAuth clients without a broker.
  const keyless = input.pods.filter((pod) => brokerOf(status, pod)?.lacksOauthKeys === true);
  const eligible = outdated.filter(
    (pod) => !input.holds.has(pod.broker) && (keyless.length === 0 || keyless.includes(pod)),
  );
  if (eligible.length === 0) {
    return wait("WaitingForBroker", `The roll is paused until the OAuth issuer's keys reach ${listed(keyless)}.`);
  }
  const renewed = input.pods.filter((pod) => !outdated.includes(pod));
  const storeless = waitsForStore(status, { renewed, outdated });
  if (storeless !== null) return storeless;
  const demoted = eligible.filter((pod) => demotedBrokers(status).some(({ id }) => id === pod.broker));
  const unavailable = blockingBrokerOf(status);
  if (demoted.length === 0 && unavailable !== undefined) {
    const message = blockingDemotionText("The rolling restart", unavailable);
    return {
      kind: "wait",
      reason: "WaitingForBroker",
      message,
      awaitsDemotion: true,
      ...(!isAutomatic(unavailable.demotion) && { needsAdministrator: true }),
    };
  }
  return planRestart(input, status, { candidates: demoted.length > 0 ? demoted : eligible, renewed });
}

/** Restarts the candidate with the fewest leaders, once its partitions can spare it. */
function planRestart(
  input: RollInput,
  status: ClusterOverview,
  { candidates, renewed }: { candidates: readonly BrokerPod[]; renewed: readonly BrokerPod[] },
): RollPlan {
  const next = [...candidates].sort(
    (a, b) => (input.leads.get(a.broker) ?? 0) - (input.leads.get(b.broker) ?? 0) || b.broker - a.broker,
  )[0]!;
  const held = [next, ...renewed].map((pod) => tallyOf(status, pod, "underReplicated")).find(({ count }) => count > 0);
  if (held !== undefined) {
    return wait(
      "WaitingForISR",
      `Broker ${next.broker} restarts when these partitions are in sync: ${listNames(held)}.`,
    );
  }
  const short = tallyOf(status, next, "dependent");
  if (short.count > 0) {
    return wait(
      "WaitingForISR",
      `Restarting broker ${next.broker} would put these partitions below min.insync.replicas: ${listNames(short)}.`,
    );
  }
  const sources = tallyOf(status, next, "lastIntactCopies");
  if (sources.count > 0) {
    return wait(
      "WaitingForRepair",
      `Broker ${next.broker} has the only intact copy of records in ${listNames(sources)}.`,
    );
  }
  const recent = input.newAddresses.filter((broker) => broker !== next.broker);
  if (recent.length > 0) {
    return wait("Rolling", `Waiting for clients' DNS caches to drop the old address of broker ${recent.join(", ")}.`);
  }
  const why = next.revision === input.updateRevision ? ", whose address has changed" : "";
  const left = `${input.pods.length - renewed.length} of ${input.pods.length} remain`;
  // The first broker tries the new template alone.
  const mates = input.restartsNodes && renewed.length > 0 ? candidates.filter(({ node }) => node === next.node) : [];
  const pods = together(next, mates, status);
  return { kind: "replace", pods, message: `Restarting ${listed(pods)}${why}; ${left}.` };
}

/**
 * The new template may have wrong credentials or a wrong CA, which must not reach the brokers that can still read
 * the tiered records, or back up. A store that fails for every broker does not pause the roll, which may be the fix.
 */
function waitsForStore(
  status: ClusterOverview,
  { renewed, outdated }: { renewed: readonly BrokerPod[]; outdated: readonly BrokerPod[] },
): RollPlan | null {
  if (usedStoreOf(status) === null && status.backup === undefined) return null;
  const canUseStore = (pod: BrokerPod): boolean => {
    const store = brokerOf(status, pod)?.objectStore;
    return store !== undefined && store.failure === undefined;
  };
  const failing = renewed.filter((pod) => !canUseStore(pod));
  if (failing.length === 0 || !outdated.some(canUseStore)) return null;
  const message = `The roll is paused until ${listed(failing)} can use the object store; see ObjectStoreReady.`;
  return wait("WaitingForBroker", message);
}

/** `first`, and those of its node's brokers that can be away with it while their partitions keep their min ISR. */
function together(first: BrokerPod, mates: readonly BrokerPod[], status: ClusterOverview): BrokerPod[] {
  // Stop limits assume that every in-sync replica is intact.
  if (status.partitions.damaged.count > 0) return [first];
  const leaving = new Map([[first.broker, first]]);
  // The limits are for the nodes that the controller knows, and it may not have heard of a pod's move yet.
  const node = brokerOf(status, first)?.node;
  for (const mate of mates.filter((one) => node !== undefined && brokerOf(status, one)?.node === node)) {
    const isNeeded = status.stopLimits.some(
      ({ brokers, spare }) => brokers.includes(mate.broker) && brokers.filter((id) => leaving.has(id)).length >= spare,
    );
    if (!isNeeded) leaving.set(mate.broker, mate);
  }
  return [...leaving.values()].sort((a, b) => a.broker - b.broker);
}

function waitsForBroker(pod: BrokerPod, status: ClusterOverview, nowMs: number): RollPlan {
  if (isPermanentlyStuck(pod, nowMs) || sidecarProblemOf(pod) !== null) return wait("WaitingForBroker", says(pod));
  // Every pod waits for its container, and many briefly for a node.
  if (pod.waitsFor !== null && !pod.isRunning) return wait("WaitingForBroker", says(pod, "is waiting to start"));
  const behind = tallyOf(status, pod, "behind");
  if (behind.count === 0) return wait("WaitingForBroker", `Broker ${pod.broker} is not ready yet.`);
  return wait("WaitingForISR", `Broker ${pod.broker} is still catching up on ${listNames(behind)}.`);
}
