import assert from "node:assert/strict";
import { offset, partitionIndex } from "#base/ids.ts";
import { appendMirrored } from "#protocol/apis/32051-append-mirrored.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { until } from "#testing/until.ts";
import { brokerAccess } from "../../cli/client/broker-access.ts";
import { registryAccess } from "../../cli/client/registry-access.ts";
import { withAccess } from "../../cli/schemas/with-registry.ts";
import { AdminClient } from "../../client/admin/admin-client.ts";
import { mirrorStatus } from "../../client/admin/mirror-status.ts";
import { throwIfError } from "../../client/errors.ts";
import type { RegistryApi } from "../../client/schemas/registry/registry-api.ts";

/* Clients in this process, which are much cheaper than a run of the command. `data` is a cluster's data directory. */

export async function withAdminOf<T>(data: string, use: (admin: AdminClient) => Promise<T>): Promise<T> {
  const admin = new AdminClient(await brokerAccess({ data, isDataNamed: true }));
  return use(admin).finally(() => admin.close());
}

export const withRegistryOf = async <T>(data: string, use: (registry: RegistryApi) => Promise<T>): Promise<T> =>
  withAccess(await registryAccess({ data, isDataNamed: true }, "--url"), use);

/** Appends a record at offset `at` to partition 0 of a mirrored topic, as the mirror process does. */
export async function appendToMirror(
  admin: AdminClient,
  { topic: name, at, value }: { topic: string; at: number; value: string },
): Promise<void> {
  const mirror = (await mirrorStatus(admin, [name]))?.topics[0]?.mirror;
  assert.ok(mirror, `topic ${name} is not mirrored`);
  const records = buildBatch([{ key: null, value: Buffer.from(value), timestamp: Date.now() }]);
  // A batch starts with its base offset, which its CRC does not cover.
  records.writeBigInt64BE(BigInt(at));
  const partitions = [{ partition: partitionIndex(0), expectedLogEnd: offset(at), records }];
  const { sourceClusterId, sourceTopicId } = mirror;
  const request = { sourceClusterId, timeoutMs: 10_000, topics: [{ name, sourceTopicId, partitions }] };
  const append = async (): Promise<boolean> => {
    const { brokers, topics } = await admin.cluster([name]);
    const leader = brokers.get(topics.get(name)?.[0]?.leader ?? -1);
    if (leader === undefined) return false;
    const response = await admin.call((kafka) => kafka.send(leader, appendMirrored, request));
    const result = response.topics[0]!.partitions[0]!;
    // The leader rejects a retry of an append that has succeeded.
    if (result.logEnd !== at + 1) throwIfError(result);
    return result.logEnd === at + 1;
  };
  await until(`topic ${name} has offset ${at}`, append, { retriesErrors: true });
}
