import { expect, test } from "@jest/globals";
import { TestCluster } from "../testing/cluster.ts";

test("the status names a broker that registers without OAuth keys, until it has some", async () => {
  const cluster = new TestCluster();
  await cluster.start(2);
  const keyless = (): number[] =>
    cluster.controller.status().brokers.flatMap(({ id, lacksOauthKeys }) => (lacksOauthKeys === true ? [id] : []));
  const broker = cluster.broker(2);
  Object.assign(broker.registration, { lacksOauthKeys: true });
  broker.dial(cluster.controller);
  await cluster.clock.advance(100);
  expect(keyless()).toEqual([2]);
  await cluster.pass(500);
  expect(keyless()).toEqual([]);
});
