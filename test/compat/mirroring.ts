import { deepStrictEqual, match, notStrictEqual, rejects, throws } from "node:assert";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { offset, partitionIndex, topicId } from "#base/ids.ts";
import { appendMirrored } from "#protocol/apis/32051-append-mirrored.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { releasedCheckout } from "#testing/checkout.ts";
import { Run, type RunOptions } from "#testing/tidemark.ts";
import { encodeMetadata } from "../../broker/backup/format/metadata-codec.ts";
import { brokerAccess } from "../../cli/client/broker-access.ts";
import { AdminClient } from "../../client/admin/admin-client.ts";
import { advanceMirrors, mirrorTopics, promoteMirrors } from "../../client/admin/mirror-requests.ts";
import {
  backupMetadataWith,
  MIRRORED_ROW,
  MIRRORING,
  PROMOTED_ROW,
  PROMOTING,
  shardsAfter,
} from "./stored/mirroring.ts";

/* Part of `make compat-roll`: 0.3.0 rejects the data of a mirrored topic, and accepts it after the promotion. */

const LAST_WITHOUT_MIRRORING = "89f553c";
const START_MS_MAX = 120_000;
const released = releasedCheckout(LAST_WITHOUT_MIRRORING);
const RELEASE: RunOptions = {
  command: { file: path.join(released, "node_modules/.bin/node"), args: [path.join(released, "cli/main.ts")] },
  cwd: released,
};
const SOURCE = { name: "orders", sourceClusterId: "old", sourceTopicId: topicId("a".repeat(32)) };
const data = mkdtempSync(path.join(tmpdir(), "tidemark-mirroring-"));

const up = (options?: RunOptions): Run => new Run(["up", "--data", data, "--port", "0", "--brokers", "1"], options);

async function withCluster(use: (admin: AdminClient) => Promise<void>, options?: RunOptions): Promise<void> {
  const cluster = up(options);
  try {
    await cluster.ready(START_MS_MAX);
    const admin = new AdminClient(await brokerAccess({ data, isDataNamed: true }));
    await use(admin).finally(() => admin.close());
  } finally {
    cluster.process.kill("SIGTERM");
    await cluster.exit();
  }
}

async function mirrorOrders(admin: AdminClient) {
  const [outcome] = await mirrorTopics(admin, [{ ...SOURCE, partitionCount: 1, config: { "retention.ms": "-1" } }]);
  return outcome!;
}

/** Appends one record, or closes the log. */
async function append(admin: AdminClient, value: string | null) {
  const records = value === null ? null : buildBatch([{ key: null, value: Buffer.from(value), timestamp: 0 }]);
  const partitions = [{ partition: partitionIndex(0), expectedLogEnd: offset(0), records }];
  const request = { ...SOURCE, timeoutMs: 10_000, isClosing: value === null, topics: [{ ...SOURCE, partitions }] };
  const { leaderEpoch, logEnd } = (await admin.request(appendMirrored, request)).topics[0]!.partitions[0]!;
  return { leaderEpoch, logEnd };
}

async function checkOneMachine(): Promise<void> {
  // An existing topic, so that a real leader confirms that it is empty.
  await withCluster(async (admin) => {
    await new Run(["topics", "create", "orders", "--partitions", "1", "--data", data]).exit();
    deepStrictEqual((await mirrorOrders(admin)).errorCode, 0);
    await append(admin, "copied");
  });
  const rejected = await up(RELEASE).told();
  notStrictEqual(rejected.code, 0);
  match(rejected.out + rejected.err, /format 9/);
  await withCluster(async (admin) => {
    const { topicId: id } = await mirrorOrders(admin);
    await advanceMirrors(admin, [id], "closing");
    await promoteMirrors(admin, [{ topicId: id, closedLogs: [await append(admin, null)] }], { isForced: true });
  });
  await withCluster(async () => {
    await new Run(["produce", "orders", "--data", data], { input: "written\n" }).exit();
    deepStrictEqual((await new Run(["consume", "orders", "--data", data]).told()).out, "copied\nwritten\n");
  }, RELEASE);
}

async function checkStoredMetadata(): Promise<void> {
  const load = (file: string) => import(path.join(released, file));
  const { tookOver } = await load("operator/adapters/kubernetes/testing/store-writer.ts");
  for (const hasJournal of [false, true]) {
    await rejects(tookOver(await shardsAfter([MIRRORING, MIRRORING.slice(-1)], { hasJournal }), "old"), /format 9/);
    const { state } = await tookOver(await shardsAfter([MIRRORING, PROMOTING], { hasJournal }), "old");
    deepStrictEqual([[...state.topics.values()], state.deletions.size], [[PROMOTED_ROW], 0]);
  }
  const { decodeMetadata } = await load("broker/backup/format/metadata-codec.ts");
  throws(() => decodeMetadata(encodeMetadata(backupMetadataWith(MIRRORED_ROW))), /format version 2/);
  notStrictEqual(decodeMetadata(encodeMetadata(backupMetadataWith(PROMOTED_ROW))), null);
}

try {
  await checkStoredMetadata();
  await checkOneMachine();
  process.stdout.write("mirroring: 0.3.0 rejects a mirrored topic, and serves it after its promotion\n");
} finally {
  rmSync(data, { recursive: true, force: true, maxRetries: 5 });
}
