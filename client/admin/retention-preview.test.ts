import { expect, test } from "@jest/globals";
import { EARLIEST, LATEST } from "../topic-metadata.ts";
import type { AdminClient } from "./admin-client.ts";
import { previewRetention } from "./retention-preview.ts";

test.each([
  ["delete", "400", 120],
  ["delete", "-1", 0],
  ["compact", "400", 0],
])(
  "with cleanup.policy=%s and retention.ms=%s, %i records have expired",
  async (policy, retentionMs, expiredRecords) => {
    const config = { "cleanup.policy": policy, "retention.ms": retentionMs, "retention.bytes": "-1" };
    // The second partition has no record after the time 600.
    const offsets = { [`${EARLIEST}`]: [10n, 0n], [`${LATEST}`]: [100n, 100n], 600: [30n, -1n] } as Record<
      string,
      bigint[]
    >;
    const client = {
      cluster: async () => ({ topics: new Map([["t", [{ leader: 1 }, { leader: 1 }]]]) }),
      call: async () => ({ results: [{ configs: Object.entries(config).map(([name, value]) => ({ name, value })) }] }),
      offsetsAt: async (_: unknown, timestamp: bigint) => new Map(offsets[`${timestamp}`]!.entries()),
    } as never as AdminClient;
    expect(await previewRetention(client, { topics: ["t"], nowMs: 1000 })).toMatchObject([
      { records: 190, expiredRecords },
    ]);
  },
);
