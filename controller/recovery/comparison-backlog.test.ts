import { expect, test } from "@jest/globals";
import { brokerId, FIRST_OFFSET, NO_BROKER, NO_EPOCH, partitionIndex } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { LogEnds, QueryLogEnds } from "#contract/control.ts";
import { Scenario } from "../machine/testing/scenario.ts";
import { LogComparison } from "./log-comparison.ts";

const BROKER = brokerId(1);

const emptyLogs = ({ query, partitions }: Pick<QueryLogEnds, "query" | "partitions">): LogEnds => ({
  type: "logEnds",
  query,
  ends: partitions.map((name) => ({ ...name, lastEpoch: NO_EPOCH, logEnd: FIRST_OFFSET })),
});

/** More offline partitions than one tick visits, each with a replica on all of these live brokers. */
function manyOffline(brokers: readonly number[] = [BROKER]) {
  const scenario = new Scenario();
  for (const line of [...brokers.map((id) => `register ${id}`), `create t on=${brokers.join()}`]) scenario.run(line);
  const row = [...scenario.state.partitions.values()].at(-1)![0]!;
  const offline = { ...row, leader: NO_BROKER, isr: [], lost: row.replicas };
  const rows = Array.from({ length: 5001 }, (_, index) => ({ ...offline, partition: partitionIndex(index) }));
  const state = { ...scenario.state, partitions: new Map([[row.topicId, rows]]) };
  const clock = new FakeClock();
  const queries: QueryLogEnds[] = [];
  const commits: (() => void)[] = [];
  const comparison = new LogComparison(
    { clock, logger: silent },
    { state: () => state, send: (_, query) => queries.push(query), submit: (_, done) => commits.push(done) },
  );
  comparison.start();
  return { clock, comparison, queries, commits, row, holder: { ...state.brokers.get(BROKER)!, broker: BROKER } };
}

test("many offline partitions are queried no faster than their elections are committed", async () => {
  const { clock, comparison, queries, commits, holder } = manyOffline();
  comparison.onRegistered(BROKER);
  expect(queries).toHaveLength(0);
  await clock.advance(250);
  comparison.onLogEnds(holder, emptyLogs(queries.pop()!));
  await clock.advance(1000);
  expect([commits.length, queries.length]).toEqual([5000, 0]);
  commits[0]!();
  await clock.advance(250);
  expect(queries).toMatchObject([{ partitions: [{ partition: 5000 }] }]);
});

test("among many offline partitions, a replica counts as absent only after several unanswered queries", async () => {
  const { clock, comparison, row } = manyOffline();
  await clock.advance(250);
  clock.jump(60_000);
  await clock.advance(250);
  expect(comparison.unreadable(row)).toEqual([]);
  await clock.advance(10_000);
  expect(comparison.unreadable(row)).toEqual([BROKER]);
});

test("among many offline partitions, the elections of several responses are submitted together", async () => {
  const { clock, comparison, queries, commits, holder } = manyOffline();
  await clock.advance(250);
  const { query, partitions } = queries.pop()!;
  for (const name of partitions.slice(0, 3)) {
    comparison.onLogEnds(holder, emptyLogs({ query, partitions: [name] }));
    await clock.advance(50);
  }
  expect(commits).toHaveLength(0);
  await clock.advance(100);
  expect(commits).toHaveLength(3);
});

test("among many offline partitions, a late response causes no queries beyond the backlog's limit", async () => {
  const { clock, comparison, queries, holder } = manyOffline([1, 2, 3, 4]);
  await clock.advance(3000);
  comparison.onLogEnds(holder, emptyLogs(queries.splice(0)[0]!));
  await clock.advance(250);
  expect(queries.length).toBe(0);
});
