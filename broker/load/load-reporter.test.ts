import { expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { LOAD_REPORT_PARTITIONS_MAX, type LoadReport } from "#contract/load.ts";
import { TenantTraffic } from "../quotas/tenant-traffic.ts";
import { userRowIn } from "../testing/tenant-users.ts";
import { LoadReporter, type MeasuredReplica } from "./load-reporter.ts";

const replicaOf = (partition: number, different: object = {}): MeasuredReplica =>
  ({
    ...{ topicId: "t", partition, isLeading: true, rowOrNull: { isr: [1, 2, 3] } },
    ...{ producedBytes: 0, consumedBytes: 0, replicatedBytes: 0, log: { sizeBytes: 100, remote: null } },
    ...different,
  }) as unknown as MeasuredReplica;

function reporting(replicas: readonly MeasuredReplica[]) {
  const clock = new FakeClock();
  const sent: LoadReport[] = [];
  const { tenants } = new TenantTraffic(clock, {
    security: { users: new Map([["app", userRowIn("billing", "app")]]) },
    totalQuotas: { namespace: "log", limits: [] },
  });
  const reporter = new LoadReporter(clock, {
    tenants: () => tenants,
    replicas: () => replicas,
    space: () => ({ sizeBytes: 1000, freeBytes: 300 }),
    copySpace: () => ({ availableBytes: 200, isPaused: false }),
    busyMs: () => clock.monotonic() / 4,
    send: (report) => sent.push(report),
  });
  const report = (): LoadReport[] => {
    reporter.report();
    return sent.splice(0);
  };
  return { clock, reporter, report, tenants };
}

test("a report has the traffic since the previous report, and omits idle and followed partitions", async () => {
  const replicas = [replicaOf(0), replicaOf(1), replicaOf(2, { isLeading: false })] as const;
  const { clock, report } = reporting(replicas);
  report();
  Object.assign(replicas[0], { producedBytes: 10, consumedBytes: 5 });
  replicas[2].replicatedBytes = 7;
  await clock.advance(1000);
  const broker = { sizeBytes: 300, bytesIn: 17, bytesOut: 25, busyMs: 250, disk: { totalBytes: 1000, usedBytes: 700 } };
  expect(report()).toMatchObject([{ periodMs: 1000, topics: [{ partitions: [[0, 100, 100, 10, 5]] }], broker }]);
  expect(report()).toMatchObject([{ topics: [] }]);
  Object.assign(replicas[2], { isLeading: true });
  expect(report()).toMatchObject([{ topics: [{ partitions: [[2, 100, 100, 0, 0]] }] }]);
});

test("a report has each tenant's throttle time since the previous report", () => {
  const { report, tenants } = reporting([]);
  const flows = tenants.get("billing")!;
  const throttles = (): unknown => report()[0]!.broker!.tenantThrottles;
  flows.producer_byte_rate.throttleMs += 100.4;
  expect(throttles()).toEqual([{ namespace: "billing", throttleMs: 100 }]);
  flows.consumer_byte_rate.throttleMs += 20;
  expect([throttles(), throttles()]).toEqual([[{ namespace: "billing", throttleMs: 20 }], undefined]);
});

test("a new session gets all partitions, in bounded messages", () => {
  const { reporter, report } = reporting(
    Array.from({ length: LOAD_REPORT_PARTITIONS_MAX + 1 }, (_, at) => replicaOf(at)),
  );
  report();
  reporter.onSession();
  expect(report().map(({ topics }) => topics[0]?.partitions.length)).toEqual([LOAD_REPORT_PARTITIONS_MAX, 1]);
});

test("a copy of a tiered partition costs only the records that are not uploaded", () => {
  const segments = [{ baseOffset: 0, endOffset: 10, sizeBytes: 100 }];
  const log = { sizeBytes: 100, logEnd: 10, segments, remote: { endOffset: 8 } };
  expect(reporting([replicaOf(0, { log })]).report()[0]?.topics[0]?.partitions).toEqual([[0, 100, 20, 0, 0]]);
});

test("the space for copies includes the local segments that are in the object store", () => {
  const segments = [0, 10, 20].map((baseOffset) => ({ baseOffset, endOffset: baseOffset + 10, sizeBytes: 100 }));
  const log = { sizeBytes: 300, logEnd: 30, segments, remote: { endOffset: 20 } };
  const [report] = reporting([replicaOf(0, { log, isLeading: false }), replicaOf(1)]).report();
  expect(report?.broker?.copySpace?.availableBytes).toBe(400);
});
