import { expect, jest, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { defaultLogConfig } from "../storage/log-config.ts";
import type { StoredName } from "./log-store.ts";
import { MemoryStore } from "./testing/memory-store.ts";
import { TestCluster } from "./testing/test-cluster.ts";

class FailingStore extends MemoryStore {
  errorsLeft = 2;

  override async open(name: StoredName) {
    if (this.errorsLeft-- > 0) throw new TidemarkError("LOG_CORRUPT", "input/output error");
    return await super.open(name);
  }
}

test("a broker opens a partition within seconds after transient errors", async () => {
  const cluster = new TestCluster([1], { minIsr: 1, newStore: () => new FailingStore() });
  await cluster.start();
  await cluster.clock.advance(3000);
  expect([cluster.replica(1).isReadyAsLeader, cluster.failures]).toEqual([true, []]);
});

test("a log gets the configuration that its topic got while the log was being opened", async () => {
  const changed = { ...defaultLogConfig, retentionMs: 1 };
  const configure = jest.fn();
  class SlowStore extends MemoryStore {
    override async open(name: StoredName) {
      const stored = await super.open(name);
      stored.log.configure = configure;
      cluster.config = changed;
      return stored;
    }
  }
  const cluster: TestCluster = new TestCluster([1], { minIsr: 1, newStore: () => new SlowStore() });
  await cluster.start();
  expect(configure).toHaveBeenLastCalledWith(changed);
});
