import { createAcls } from "#protocol/apis/30-create-acls.ts";
import { ask } from "../protocol/ask.ts";
import { type ClosedCluster, connectionWithTopic, withClosedCluster } from "../systems/closed-cluster.ts";
import type { Connection } from "../protocol/connection.ts";
import { rateOf } from "../workloads/pace.ts";
import { cpuSeconds, nowMs } from "../measurement/machine.ts";
import type { Row } from "../report/report.ts";
import { produce, recordBatch } from "../protocol/requests.ts";
import { row, say } from "./context.ts";

const ACLS = 10_000;
const ACLS_AT_ONCE = 1000;
const TOPIC = "orders";
const PAIRS = 20;
const WINDOW_MS = 1000;
const WARM_UP_MS = 4000;

async function makeAcls(connection: Connection): Promise<void> {
  const rule = { resourceType: 2, resourcePatternType: 3, host: "*", operation: 4, permissionType: 3 };
  for (let made = 0; made < ACLS; made += ACLS_AT_ONCE) {
    const creations = Array.from({ length: ACLS_AT_ONCE }, (_, at) => {
      // Half of them concern everybody, and so the user who writes.
      const principal = at % 2 === 0 ? "User:*" : `User:other-${made + at}`;
      return { ...rule, principal, resourceName: `topic-${made + at}` };
    });
    const { results } = await ask(connection, createAcls, 1, { creations });
    if (results.some(({ errorCode }) => errorCode !== 0)) throw new Error("the broker rejected the ACLs");
  }
}

/** Microseconds of the broker's processor for one small produce request. */
async function costOf({ pid }: ClosedCluster, connections: readonly Connection[], windowMs: number): Promise<number> {
  const batch = recordBatch({ count: 1, valueBytes: 100, timestampMs: Date.now() });
  const [cpu, startMs] = [cpuSeconds([pid]), nowMs()];
  let at = 0;
  const rate = await rateOf(windowMs, connections.length * 4, async () => {
    const connection = connections[at++ % connections.length]!;
    const code = await produce(connection, { topic: TOPIC, partition: 0, batch });
    if (code !== 0) throw new Error(`a produce failed with error code ${code}`);
  });
  return ((cpuSeconds([pid]) - cpu) * 1e6) / ((rate * (nowMs() - startMs)) / 1000);
}

type Cost = (windowMs: number) => Promise<number>;

/** A warm broker to which a user writes who is no super user. */
const withWriter = <T>({ hasAcls }: { hasAcls: boolean }, use: (cost: Cost) => Promise<T>): Promise<T> =>
  withClosedCluster({ hasTls: false }, async (cluster) => {
    const admin = await connectionWithTopic(cluster, TOPIC);
    const writer = cluster.writerOf(TOPIC);
    if (hasAcls) await makeAcls(admin);
    const connections = Array.from({ length: 4 }, () => cluster.connect());
    for (const connection of connections) await writer.logIn(connection);
    await costOf(cluster, connections, WARM_UP_MS);
    return use((windowMs) => costOf(cluster, connections, windowMs));
  });

/** The cost with many rules in percent of that with one, for each pair. The brokers take turns to be first. */
async function sharesOf(few: Cost, many: Cost): Promise<number[]> {
  const shares: number[] = [];
  for (let pair = 0; pair < PAIRS; pair++) {
    const before = pair % 2 === 0 ? await few(WINDOW_MS) : undefined;
    const cost = await many(WINDOW_MS);
    shares.push((cost / (before ?? (await few(WINDOW_MS)))) * 100);
  }
  say(`Tidemark: ${ACLS} ACLs cost more in ${shares.filter((share) => share > 100).length} of ${PAIRS} pairs`);
  return shares;
}

/** What thousands of rules add to each request. Of Tidemark alone. */
export async function aclRow(): Promise<Row> {
  const shares = await withWriter({ hasAcls: false }, (few) =>
    withWriter({ hasAcls: true }, (many) => sharesOf(few, many)),
  );
  const figure = "CPU time of a small produce request with 10,000 ACLs, relative to one ACL";
  return row({ Tidemark: shares }, { group: "Authentication", figure, unit: "%", better: "less" });
}
