import { brokerAccess } from "../../../cli/client/broker-access.ts";
import assert from "node:assert/strict";
import { globSync } from "node:fs";
import path from "node:path";
import { loggedDemotions } from "#testing/demotions.ts";
import { AdminClient } from "../../../client/admin/admin-client.ts";
import { filesOf, type Measures, ownedBy, type Sampler, seriesOf } from "../sampler.ts";
import type { StartSubject } from "../subject.ts";
import { eventually } from "./cycle.ts";
import { Deployment } from "./deployment.ts";
import { EXCEPTIONS } from "./exceptions.ts";
import { CHURN_PREFIX, createSteadyTopics, runCycle } from "./workload.ts";

/** The topic or the top-level file, without its numbers. */
const kindOfFile = (file: string): string => file.split(path.sep)[0]!.replace(/[-.]\d.*/, "");
/** The fixed words of a key, such as `backup/points`. */
const kindOfObject = (key: string): string =>
  key
    .split(path.sep)
    .filter((part) => /^[a-z]{1,12}$/.test(part))
    .join("/") || "other";

async function measure({ data, bucket, cluster, sampled }: Deployment, sampler: Sampler): Promise<Measures> {
  assert.deepEqual(loggedDemotions(data), [], "a broker was demoted without a fault");
  const isDeleted = (): boolean => globSync(`broker-*/${CHURN_PREFIX}*`, { cwd: data }).length === 0;
  await eventually("the brokers remove the directories of deleted topics", isDeleted);
  const parts = [ownedBy("bucket", filesOf(bucket, kindOfObject))];
  parts.push(ownedBy("controller", filesOf(path.join(data, "controller"), kindOfFile)));
  for (const { id, http } of cluster.brokers) {
    const scrape = await eventually(`scrape broker ${id}`, async () => {
      const response = await fetch(`${http.replace("https:", "http:")}/metrics`);
      return response.ok && (await response.text());
    });
    const files = filesOf(path.join(data, `broker-${id}`), kindOfFile);
    parts.push(ownedBy(`broker ${id}`, { ...seriesOf(scrape), ...files }));
  }
  const processes = sampled.entries().map(async ([name, pid]) => ownedBy(name, await sampler.process(pid)));
  return Object.assign({}, ...parts, ...(await Promise.all(processes))) as Measures;
}

/** Brokers, their controller, the console and a mirror. */
export const startCluster: StartSubject = async (context) => {
  const deployment = new Deployment(context);
  await deployment.start();
  const access = await brokerAccess({ data: deployment.data, isDataNamed: true });
  const sourceAccess = await brokerAccess({ data: deployment.sourceData, isDataNamed: true });
  const clients = { deployment, admin: new AdminClient(access), sourceAdmin: new AdminClient(sourceAccess) };
  await createSteadyTopics(clients);
  return {
    exceptions: EXCEPTIONS,
    cyclesPerRound: 3,
    coreShare: 0.25,
    pids: () => [process.pid, ...deployment.pids()],
    cycle: (number) => runCycle(clients, access, number),
    sample: () => measure(deployment, context.sampler),
    async stop() {
      for (const one of [clients.admin, clients.sourceAdmin, access, sourceAccess]) one.close();
      await deployment.stop();
    },
  };
};
