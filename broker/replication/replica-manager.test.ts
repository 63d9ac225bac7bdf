import { expect, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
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
