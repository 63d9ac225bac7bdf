import { globSync } from "node:fs";
import path from "node:path";
import { brokerAccess } from "../../../cli/client/broker-access.ts";
import { AdminClient } from "../../../client/admin/admin-client.ts";
import { KafkaClient } from "../../../client/kafka-client.ts";
import { eventually } from "../cluster/cycle.ts";
import { Launcher } from "../cluster/launcher.ts";
import { CHURN_PREFIX } from "../cluster/workload.ts";
import { ownedBy } from "../sampler.ts";
import type { StartSubject } from "../subject.ts";
import { EXCEPTIONS } from "./exceptions.ts";
import { BROKER_COUNT, createDeadLetterTopic, runCycle } from "./workload.ts";

/** A cycle mostly waits, and overlapping cycles share their commits and checkpoints. */
const CONCURRENT_CYCLES = 25;

/** Two brokers with thousands of short-lived topics. Heap snapshots of one broker show a few bytes per cycle. */
export const startTopics: StartSubject = async ({ directory, sampler }) => {
  const launcher = new Launcher(directory);
  const data = path.join(directory, "cluster");
  const cluster = await launcher.up(data, { replicas: BROKER_COUNT, args: [] }, { env: sampler.env });
  const access = await brokerAccess({ data, isDataNamed: true });
  const admin = new AdminClient(access);
  await createDeadLetterTopic(admin);
  const waiting: number[] = [];
  const run = async (number: number): Promise<void> => {
    const name = `${CHURN_PREFIX}${number}`;
    const kafka = new KafkaClient(access, { clientId: name, requestTimeoutMs: 30_000, connectTimeoutMs: 30_000 });
    await runCycle({ number, name, admin, access, kafka }).finally(() => kafka.close());
  };
  const runWaiting = async (): Promise<void> => {
    await Promise.all(waiting.splice(0).map(run));
  };
  return {
    exceptions: EXCEPTIONS,
    cyclesPerRound: 10 * CONCURRENT_CYCLES,
    coreShare: 0.25,
    pids: () => [process.pid, ...[cluster.controller, ...cluster.brokers].map(({ pid }) => pid!)],
    async cycle(number) {
      if (waiting.push(number) === CONCURRENT_CYCLES) await runWaiting();
    },
    async sample() {
      await runWaiting();
      const isDeleted = (): boolean => globSync(`broker-*/${CHURN_PREFIX}*`, { cwd: data }).length === 0;
      await eventually("the brokers remove the directories of deleted topics", isDeleted);
      return ownedBy("broker 0", await sampler.retainers(cluster.brokers[0]!.pid!));
    },
    async stop() {
      for (const one of [admin, access]) one.close();
      await launcher.stop();
    },
  };
};
