import { expect, test } from "@jest/globals";
import { NO_EPOCH, offset } from "#base/ids.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import type { Network } from "#ports/network.ts";
import { Peers } from "../../../peers/peers.ts";
import { TestBroker } from "../../../testing/test-broker.ts";
import { GroupOffsets } from "./group-offsets.ts";

test("a commit that arrives after its retry does not lower the offset of a later commit", async () => {
  const scene = new TestBroker();
  const broker = scene.context;
  scene.addTopic({ name: "orders", id: 1 });
  const log = scene.addTopic({ name: OFFSETS_TOPIC, id: 2 })[0]!;
  broker.groups.refresh();
  const committed = async <T>(result: Promise<T>): Promise<T> => {
    for (let turn = 0; turn < 20; turn++) {
      await scene.clock.advance(50);
      log.commit();
    }
    return result;
  };
  const direct = new Peers({} as Network, { broker, onBug: (error) => scene.bugs.push(error) });
  const requests: Parameters<Peers["ask"]>[] = [];
  const ask = async (...request: Parameters<Peers["ask"]>) =>
    requests.push(request) === 1 ? { kind: "lost" } : await direct.ask(...request);
  const parts = { broker, peers: { ask } as Peers, logger: broker.logger };
  const group = new GroupOffsets(parts, { group: "g", topic: broker.image.topicByName("orders")!, partitions: [0] });
  const at = (value: number) => [{ offset: offset(value), leaderEpoch: NO_EPOCH }];
  for (const value of [5, 9]) expect(await committed(group.commit(at(value)))).toBeNull();
  await committed(direct.ask(...requests[0]!));
  expect(await committed(group.read())).toEqual(at(9));
});
