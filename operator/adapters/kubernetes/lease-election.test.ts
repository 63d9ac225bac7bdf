import { expect, test } from "@jest/globals";
import { sleep } from "#base/clock.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import {
  LeaseElection,
  type LeaseObject,
  type LeaseRead,
  type LeaseWatch,
  type LeaseWrite,
  type ReadLease,
} from "./lease-election.ts";
import { DEFAULT_LEASE_TIMING, firstView, type LeaseRecord, mayTake, disconnected, seen } from "./lease-state.ts";

/** The Lease of a cluster, with the API server in front of it. */
class FakeLease {
  record: LeaseRecord | null = null;
  version = 0;
  /** Addresses whose ports accept connections. */
  readonly listening = new Set<string>();
  /** Told when nobody holds it any more. */
  readonly waiting = new Set<(isFree: boolean) => void>();
  readonly watchers = new Set<(record: LeaseRecord) => void>();

  access(): FakeAccess {
    return new FakeAccess(this);
  }
}

class FakeAccess implements LeaseObject {
  isReachable = true;
  /** The next write lands, its answer is lost. */
  losesAnswer = false;
  reads = 0;
  readonly #lease: FakeLease;

  constructor(lease: FakeLease) {
    this.#lease = lease;
  }

  async read(): Promise<LeaseRead> {
    this.reads++;
    if (!this.isReachable) return { kind: "unreachable", reason: "refused" };
    const { record, version } = this.#lease;
    return { kind: "read", lease: record === null ? null : { record, token: version } };
  }

  watch(onRecord: (record: LeaseRecord) => void): LeaseWatch {
    this.#lease.watchers.add((record) => this.isReachable && onRecord(record));
    const { promise: isFree, resolve } = Promise.withResolvers<boolean>();
    this.#lease.waiting.add(resolve);
    return { isFree, close: () => resolve(false) };
  }

  async write(record: LeaseRecord, before: ReadLease | null): Promise<LeaseWrite> {
    if (!this.isReachable) return { kind: "unknown", reason: "refused" };
    const isCurrent = before === null ? this.#lease.record === null : before.token === this.#lease.version;
    if (!isCurrent) return { kind: "lost" };
    this.#lease.record = record;
    this.#lease.version++;
    for (const onRecord of this.#lease.watchers) onRecord(record);
    if (record.holder === "") for (const tell of this.#lease.waiting) tell(true);
    if (!this.losesAnswer) return { kind: "written" };
    this.losesAnswer = false;
    return { kind: "unknown", reason: "timed out" };
  }
}

function processOn(lease: FakeLease, clock: FakeClock, identity: string, timing = DEFAULT_LEASE_TIMING) {
  const access = lease.access();
  const told: string[] = [];
  const alarms = { count: 0 };
  const election = new LeaseElection(
    { clock, logger: silent, lease: access, isListening: async (address) => lease.listening.has(address) },
    {
      identity,
      timing,
      address: `10.0.0.${identity.length}:8080`,
      handlers: {
        onElected: () => told.push("elected"),
        onLost: () => told.push("lost"),
        onHolderSilent: () => alarms.count++,
      },
    },
  );
  election.start();
  return { election, access, told, alarms };
}

test("one of two gets it and keeps it; the other knows its address", async () => {
  const [lease, clock] = [new FakeLease(), new FakeClock()];
  const a = processOn(lease, clock, "a");
  await clock.advance(0);
  const b = processOn(lease, clock, "bb");
  await clock.advance(60_000);
  expect([a.told, b.told]).toEqual([["elected"], []]);
  expect([a.election.isCertain, b.election.isCertain]).toEqual([true, false]);
  expect(b.election.holder).toBe("10.0.0.1:8080");
});

test("a holder that died is followed after the failover time and a retry at most", async () => {
  const [lease, clock] = [new FakeLease(), new FakeClock()];
  const a = processOn(lease, clock, "a");
  await clock.advance(0);
  const b = processOn(lease, clock, "bb");
  await clock.advance(3000);
  a.access.isReachable = false;
  await clock.advance(DEFAULT_LEASE_TIMING.failoverMs - 1000);
  expect(b.told).toEqual([]);
  await clock.advance(2000);
  expect(b.told).toEqual(["elected"]);
});

test("a holder that is alive but starved keeps the Lease for its whole duration, and no longer", async () => {
  const [lease, clock] = [new FakeLease(), new FakeClock()];
  lease.listening.add("10.0.0.1:8080");
  const a = processOn(lease, clock, "a");
  await clock.advance(0);
  const b = processOn(lease, clock, "bb");
  a.access.isReachable = false;
  await clock.advance(DEFAULT_LEASE_TIMING.durationMs - 1000);
  expect([a.election.isCertain, b.told]).toEqual([false, []]);
  await clock.advance(2000);
  expect(b.told).toEqual(["elected"]);
});

test("the holder's timing applies, not the standby's", async () => {
  const [lease, clock] = [new FakeLease(), new FakeClock()];
  const a = processOn(lease, clock, "a", { durationMs: 60_000, failoverMs: 20_000 });
  await clock.advance(0);
  const b = processOn(lease, clock, "bb");
  a.access.isReachable = false;
  await clock.advance(11_000);
  expect(a.election.isCertain).toBe(true);
  await clock.advance(8000);
  expect([a.election.isCertain, b.told]).toEqual([false, []]);
  await clock.advance(2000);
  expect(b.told).toEqual(["elected"]);
});

test("a restarted container takes the Lease of its predecessor at once", async () => {
  const [lease, clock] = [new FakeLease(), new FakeClock()];
  const before = processOn(lease, clock, "a");
  await clock.advance(0);
  before.access.isReachable = false;
  const after = processOn(lease, clock, "b");
  await clock.advance(0);
  expect(after.told).toEqual(["elected"]);
});

test("a holder that stands aside loses the Lease to another, and keeps it when it is alone", async () => {
  const [lease, clock] = [new FakeLease(), new FakeClock()];
  lease.listening.add("10.0.0.1:8080");
  const a = processOn(lease, clock, "a");
  await clock.advance(0);
  a.election.yieldLease();
  await clock.advance(25_000);
  expect([a.told, a.election.isCertain]).toEqual([["elected"], true]);
  const b = processOn(lease, clock, "bb");
  a.election.yieldLease();
  await clock.advance(25_000);
  expect([a.told, b.told]).toEqual([["elected", "lost"], ["elected"]]);
});

test("a holder stays certain while the API server takes over a second for each renewal", async () => {
  const [lease, clock] = [new FakeLease(), new FakeClock()];
  const { election, access } = processOn(lease, clock, "a");
  await clock.advance(0);
  const write = access.write.bind(access);
  access.write = (...given) => sleep(clock, 1400).then(() => write(...given));
  for (let step = 0; step < 50; step++) {
    await clock.advance(200);
    expect(election.isCertain).toBe(true);
  }
});

test("given up, it is taken at once", async () => {
  const [lease, clock] = [new FakeLease(), new FakeClock()];
  const a = processOn(lease, clock, "a");
  await clock.advance(0);
  const b = processOn(lease, clock, "bb");
  await clock.advance(10_100);
  const stopped = a.election.stop();
  await clock.advance(10);
  await stopped;
  expect([a.election.isCertain, a.election.holder, b.told]).toEqual([false, null, ["elected"]]);
});

test("a holder that cannot renew is in doubt after its deadline, and goes on when it can", async () => {
  const [lease, clock] = [new FakeLease(), new FakeClock()];
  const a = processOn(lease, clock, "a");
  await clock.advance(1000);
  a.access.isReachable = false;
  await clock.advance(3000);
  expect([a.election.isCertain, a.told]).toEqual([false, ["elected"]]);
  a.access.isReachable = true;
  await clock.advance(1000);
  expect([a.election.isCertain, a.told]).toEqual([true, ["elected"]]);
});

test("an API server that was away for all elects nobody else when it comes back", async () => {
  const [lease, clock] = [new FakeLease(), new FakeClock()];
  const a = processOn(lease, clock, "a");
  await clock.advance(0);
  const b = processOn(lease, clock, "bb");
  await clock.advance(2000);
  for (const { access } of [a, b]) access.isReachable = false;
  await clock.advance(120_000);
  for (const { access } of [b, a]) access.isReachable = true;
  await clock.advance(4000);
  expect([a.told, b.told]).toEqual([["elected"], []]);
  expect(a.election.isCertain).toBe(true);
});

const HOLDER_ADDRESS = "10.0.0.1:8080";

/** A holder and a standby that both have just lost the API server. The holder renewed after the standby's last read. */
async function outage({ isProbeBlocked = false } = {}) {
  const [lease, clock] = [new FakeLease(), new FakeClock()];
  if (!isProbeBlocked) lease.listening.add(HOLDER_ADDRESS);
  const holder = processOn(lease, clock, "a");
  await clock.advance(500);
  const standby = processOn(lease, clock, "bb");
  await clock.advance(9600);
  for (const { access } of [holder, standby]) access.isReachable = false;
  return { lease, clock, holder, standby };
}

test("a holder that was lost during an outage of the API server is replaced at the first read afterwards", async () => {
  const { lease, clock, standby } = await outage();
  lease.listening.clear();
  await clock.advance(10_000);
  expect(standby.alarms.count).toBeGreaterThan(0);
  standby.access.isReachable = true;
  await clock.advance(1000);
  expect(standby.told).toEqual(["elected"]);
});

test("a short outage does not shorten the failover time", async () => {
  const { lease, clock, standby } = await outage();
  lease.listening.clear();
  await clock.advance(1000);
  standby.access.isReachable = true;
  await clock.advance(3800);
  expect(standby.told).toEqual([]);
  await clock.advance(1000);
  expect(standby.told).toEqual(["elected"]);
});

test("a holder that renewed unseen during the outage gets the whole failover time", async () => {
  const { lease, clock, holder, standby } = await outage();
  holder.access.isReachable = true;
  lease.listening.clear();
  await clock.advance(10_000);
  [holder.access.isReachable, standby.access.isReachable] = [false, true];
  await clock.advance(5000);
  expect([holder.election.isCertain, standby.told]).toEqual([false, []]);
  await clock.advance(1000);
  expect(standby.told).toEqual(["elected"]);
});

test.each([
  { port: "accepts connections", isProbeBlocked: false, lateMs: 14_000 },
  { port: "is blocked by a NetworkPolicy", isProbeBlocked: true, lateMs: 4000 },
])("after an outage, a holder whose port $port has time to renew", async ({ isProbeBlocked, lateMs }) => {
  const { clock, holder, standby } = await outage({ isProbeBlocked });
  await clock.advance(30_000);
  standby.access.isReachable = true;
  await clock.advance(lateMs);
  holder.access.isReachable = true;
  await clock.advance(30_000);
  expect([holder.told, standby.told]).toEqual([["elected"], []]);
});

test("a holder keeps the Lease after an outage of the whole network", async () => {
  const { lease, clock, holder, standby } = await outage();
  lease.listening.clear();
  await clock.advance(10_000);
  // The standby's last probe fails, and its next read succeeds.
  const read = standby.access.read.bind(standby.access);
  standby.access.read = async () => {
    await sleep(clock, 100);
    lease.listening.add(HOLDER_ADDRESS);
    standby.access.isReachable = true;
    return read();
  };
  await clock.advance(10_000);
  holder.access.isReachable = true;
  await clock.advance(30_000);
  expect([holder.told, standby.told]).toEqual([["elected"], []]);
});

test("after a failure, reads that hang neither delay nor multiply the next ones", async () => {
  const { clock, holder } = await outage();
  await clock.advance(1000);
  const read = holder.access.read.bind(holder.access);
  holder.access.read = () => read().then((result) => (result.kind === "read" ? result : new Promise(() => {})));
  const readsBefore = holder.access.reads;
  await clock.advance(10_000);
  expect(holder.access.reads - readsBefore).toBe(10);
  holder.access.isReachable = true;
  await clock.advance(1000);
  expect(holder.election.isCertain).toBe(true);
});

test("who wakes up and finds another's name there has lost it", async () => {
  const [lease, clock] = [new FakeLease(), new FakeClock()];
  const a = processOn(lease, clock, "a");
  await clock.advance(0);
  const b = processOn(lease, clock, "bb");
  await clock.advance(1000);
  a.access.isReachable = false;
  await clock.advance(7000);
  a.access.isReachable = true;
  await clock.advance(1000);
  expect([a.told, b.told]).toEqual([["elected", "lost"], ["elected"]]);
});

test("a renewal whose answer was lost counts once it is read", async () => {
  const [lease, clock] = [new FakeLease(), new FakeClock()];
  const a = processOn(lease, clock, "a");
  a.access.losesAnswer = true;
  await clock.advance(0);
  expect(a.told).toEqual([]);
  await clock.advance(1000);
  expect([a.told, a.election.isCertain]).toEqual([["elected"], true]);
});

test("a clock that is wrong in the Lease, or ours, decides nothing", () => {
  const record = { holder: "x", address: null, durationMs: 5000, failoverMs: 5000, renewed: "1970-01-01T00:00:00Z" };
  const view = seen(firstView("me"), record, 1000);
  expect(mayTake(view, 5999)).toBe(false);
  expect(mayTake(seen(view, record, 6000), 6000)).toBe(true);
  expect(mayTake(seen(disconnected(view), record, 6000), 6000)).toBe(false);
  expect(mayTake(seen(view, { ...record, renewed: "1969" }, 6000), 6000)).toBe(false);
});
