import { expect, test } from "@jest/globals";
import type { RestartPoint } from "../../storage/remote/remote-state.ts";
import { mustForgetRemote, restartAtPoint, type TieredReplica } from "./tiered-replica.ts";

test("a replica forgets the remote state of a restart during which tiering was disabled", async () => {
  const written = Promise.withResolvers<void>();
  const forgotten: boolean[] = [];
  const replica = {
    tiering: { epoch: 0 },
    log: {
      remote: null as object | null,
      async restartAt(): Promise<void> {
        await written.promise;
        this.remote = { tieringEpoch: 0, isTemporary: true };
      },
    },
    lowerHighWatermark: async () => {},
    onTopicRow: (): void => void forgotten.push(mustForgetRemote(replica as unknown as TieredReplica)),
  };
  const restart = restartAtPoint(replica as unknown as TieredReplica, {} as RestartPoint);
  replica.tiering = { epoch: 1 };
  replica.onTopicRow();
  written.resolve();
  await restart;
  expect(forgotten).toEqual([false, true]);
});
