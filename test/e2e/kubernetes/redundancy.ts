/* Checks the guarantees of a planned replacement, from the metadata that clients receive and the nodes of the pods. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { Admin } from "kafkajs";
import { withAdmin } from "../../harness/clients/with-admin.ts";
import { until } from "../../harness/kubernetes/shell.ts";
import { type Context, figuresOf } from "./context.ts";
import { nodeOf, type Place } from "./kube.ts";
import { Load, type LoadTarget } from "./load.ts";
import { clientOf, settingsOf } from "./secured-client.ts";
import { claimsOf, PATIENTLY, reported } from "./volumes.ts";

export const ZONE_LABEL = "topology.kubernetes.io/zone";
const REPLICATION_FACTOR = 3;
/** Shorter than the restart of a broker. */
const SAMPLE_MS = 500;

export interface Subject {
  readonly context: Context;
  readonly cluster: Place;
  /** Its topic has three replicas. */
  readonly target: LoadTarget;
}

interface Placement {
  readonly partition: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  /** The distinct nodes of the in-sync replicas. */
  readonly nodes: readonly string[];
}

const withAdminOf = <T>({ target }: Subject, use: (admin: Admin) => Promise<T>): Promise<T> =>
  withAdmin(clientOf(target.bootstrap, settingsOf(target.credentials)), use);

async function placements({ context, cluster, target }: Subject, admin: Admin): Promise<Placement[]> {
  const [pods, { topics }] = await Promise.all([
    context.kube.brokerPods(cluster),
    admin.fetchTopicMetadata({ topics: [target.topic] }),
  ]);
  const nodeByPod = new Map(pods.map((pod) => [pod.metadata?.name, nodeOf(pod)]));
  const partitions = topics[0]?.partitions ?? [];
  assert.equal(partitions.length, target.partitions);
  return partitions.map(({ partitionId, replicas, isr }) => {
    const nodes = isr.flatMap((broker) => nodeByPod.get(`${cluster.name}-broker-${broker}`) || []);
    return { partition: partitionId, replicas, isr, nodes: [...new Set(nodes)] };
  });
}

async function addresses(admin: Admin): Promise<string[]> {
  const { brokers } = await admin.describeCluster();
  return brokers.map(({ nodeId, host, port }) => `${nodeId}=${host}:${port}`).sort();
}

/** Waits until every partition has exactly three replicas, in sync in three zones. */
export async function spreadOverZones(subject: Subject): Promise<void> {
  const isSpread = async (admin: Admin): Promise<boolean> => {
    const { items } = await subject.context.kube.core.listNode();
    const zoneByNode = new Map(items.map(({ metadata }) => [metadata?.name, metadata?.labels?.[ZONE_LABEL]]));
    for (const placement of await placements(subject, admin)) {
      const zones = new Set(placement.nodes.flatMap((node) => zoneByNode.get(node) ?? []));
      assert(
        placement.replicas.length === REPLICATION_FACTOR && zones.size === REPLICATION_FACTOR,
        JSON.stringify(placement),
      );
    }
    return true;
  };
  await until("every partition is in sync in three zones", () => withAdminOf(subject, isSpread), PATIENTLY);
}

/** Fails if a partition is in sync on fewer than three nodes while `act` runs. @returns the number of samples. */
async function sampleDuring(subject: Subject, act: () => Promise<void>): Promise<number> {
  const seen = { samples: 0, errors: 0, violation: "" };
  let isOver = false;
  const sample = async (admin: Admin): Promise<void> => {
    while (!isOver) {
      const reduced = (await placements(subject, admin)).find(({ nodes }) => nodes.length < REPLICATION_FACTOR);
      if (reduced !== undefined) seen.violation ||= `${new Date().toISOString()}: ${JSON.stringify(reduced)}`;
      seen.samples++;
      await sleep(SAMPLE_MS);
    }
  };
  // The broker that answers is replaced too.
  const reconnecting = async (): Promise<void> => {
    while (!isOver) {
      await withAdminOf(subject, sample).catch(() => seen.errors++);
      await sleep(SAMPLE_MS);
    }
  };
  await Promise.all([reconnecting(), act().finally(() => (isOver = true))]);
  assert(seen.violation === "", `a partition was in sync on fewer than three nodes at ${seen.violation}`);
  assert(seen.samples > 5 * seen.errors, `only ${seen.samples} samples succeeded, and ${seen.errors} failed`);
  return seen.samples;
}

/** Runs `replace`, which must never lower redundancy, and must leave the same brokers at the same addresses. */
export async function keepingRedundancy(subject: Subject, replace: () => Promise<void>): Promise<string> {
  const { context, cluster } = subject;
  await spreadOverZones(subject);
  const before = await withAdminOf(subject, addresses);
  const areRemoved = async (): Promise<boolean> => {
    const lists = await Promise.all([context.kube.brokerPods(cluster), claimsOf(context, cluster)]);
    return lists.every(({ length }) => length === before.length);
  };
  const samples = await sampleDuring(subject, async () => {
    await replace();
    await until("the temporary brokers and their PVCs are removed", areRemoved, PATIENTLY);
    await reported(context, cluster, { type: "Reconciled" });
    await spreadOverZones(subject);
  });
  const after = await withAdminOf(subject, addresses);
  assert.deepEqual(after, before, `the brokers' ids or addresses changed to ${after.join(", ")}`);
  return `in sync on three nodes in all ${samples} samples`;
}

/** Runs `act` under `acks=all` producers, and then reads every acknowledged record back. */
export async function whileWriting(
  { context, target }: Pick<Subject, "context" | "target">,
  act: (load: Load) => Promise<string>,
): Promise<string> {
  const load = await Load.start(target);
  let result: string;
  let figures: string;
  try {
    result = await act(load);
    await load.goesOn();
  } finally {
    figures = figuresOf(await load.stop());
  }
  await context.check(target, load.ackedOf());
  return `${result}; ${figures}`;
}
