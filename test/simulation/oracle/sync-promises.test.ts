import { expect, test } from "@jest/globals";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { Facts } from "./facts.ts";

const NEW = ["syncs-by-default"];
const configOf = (key: string, value?: string): Record<string, string> => (value === undefined ? {} : { [key]: value });

/** Each topic has one partition, and its name is its id. Each commit takes 10 ms. */
class History {
  nowMs = 0;
  readonly facts: Facts;

  constructor(staticValue?: string) {
    this.facts = new Facts(() => this.nowMs, configOf("log.flush.interval.messages", staticValue));
  }

  #commit(changes: readonly object[] = []): void {
    this.nowMs += 10;
    this.facts.syncing.committed(changes as never);
  }

  register(abilities: readonly string[]): void {
    this.facts.registry.set(0, { abilities, isFenced: true } as never);
    this.#commit();
  }

  configure(value?: string): void {
    const row = { broker: "", config: configOf("log.flush.interval.messages", value) };
    this.#commit([{ kind: "brokerConfig", row }]);
  }

  create(name: string, value?: string): void {
    this.facts.topics.set(name, { topicId: name, name, config: configOf("flush.messages", value) } as never);
    this.mark(name, { synced: false });
  }

  mark(name: string, row: { synced: boolean }): void {
    this.facts.partition(name, 0).row = row as never;
    this.#commit();
  }

  promises(name: string, committedAtMs = this.nowMs): boolean {
    return this.facts.syncing.mustBeSynced(this.facts.partition(name, 0), { committedAtMs });
  }
}

test.each<{ own?: string; dynamic?: string; started?: string; isOld?: true; isSynced: boolean }>([
  { isSynced: true },
  { isOld: true, isSynced: false },
  { started: "9", isSynced: false },
  { started: "1", isOld: true, isSynced: true },
  { dynamic: "1", started: "9", isSynced: true },
  { dynamic: "9", started: "1", isSynced: false },
  { own: "1", dynamic: "9", isOld: true, isSynced: true },
  { own: "9", dynamic: "1", isSynced: false },
])("a topic has its effective setting although its row is never marked: %j", (settings) => {
  const history = new History(settings.started);
  history.register(settings.isOld ? [] : NEW);
  history.configure(settings.dynamic);
  history.create("orders", settings.own);
  expect(history.promises("orders")).toBe(settings.isSynced);
});

test.each([
  { started: undefined, own: "9", isSynced: true },
  { started: "9", own: "1", isSynced: true },
  { started: "9", own: undefined, isSynced: false },
])("offsets are synced by default, and beside a synced topic: %j", ({ started, own, isSynced }) => {
  const history = new History(started);
  history.create(OFFSETS_TOPIC);
  history.create("orders", own);
  expect(history.promises(OFFSETS_TOPIC)).toBe(isSynced);
  expect(history.facts.syncing.syncsOffsets(history.nowMs)).toBe(isSynced);
});

test("a rollback ends the promise only for the records that are committed after it", () => {
  const history = new History();
  history.create("orders");
  history.register([]);
  expect(history.promises("orders", 19)).toBe(true);
  expect(history.promises("orders", 21)).toBe(false);
  expect([19, 21].map((atMs) => history.facts.syncing.syncsOffsets(atMs))).toEqual([true, false]);
});

test("after an upgrade a partition must be marked as synced, which covers its earlier records too", () => {
  const history = new History();
  const { syncing } = history.facts;
  history.register([]);
  history.create("orders");
  history.register(NEW);
  expect(history.promises("orders")).toBe(false);
  expect(syncing.isOverdue(history.facts.partition("orders", 0))).toBe(true);
  history.mark("orders", { synced: true });
  expect(history.promises("orders")).toBe(true);
  expect(history.promises("orders", 22)).toBe(true);
  expect(syncing.isOverdue(history.facts.partition("orders", 0))).toBe(false);
});

test("a partition that stays marked as synced after a rollback fails the run", () => {
  const history = new History();
  history.create("orders");
  history.mark("orders", { synced: true });
  expect(history.facts.violation).toBeNull();
  history.register([]);
  expect(history.facts.violation?.invariant).toBe(1);
});
