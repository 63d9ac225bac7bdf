import { judgeDirectory } from "../../../broker/storage/directory/decide/judgement.ts";
import { existsSync, readFileSync } from "node:fs";
import path from "node:path";
import { afterEach, describe, expect, test } from "@jest/globals";
import { NodeDisk } from "#adapters/node-disk.ts";
import { nodeRandom } from "#adapters/node-random.ts";
import { brokerId } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { until } from "#testing/until.ts";
import { LogFolders } from "../../../broker/log-manager/log-folders.ts";
import { checkMetadataFiles } from "../../../broker/control/metadata-file.ts";
import { readDirectoryFiles } from "../../../broker/storage/directory/directory-files.ts";
import { DataFolder } from "../../../broker/storage/directory/data-folder.ts";
import { defaultLogConfig } from "../../../broker/storage/log-config.ts";
import type { PartitionLog } from "../../../broker/storage/partition-log.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { unpack } from "./archive.ts";
import { BATCH_RECORDS, type Stored, type StoredProducer, worldOf } from "./world.ts";

const OUT_OF_ORDER = { kind: "refused", errorCode: 45 };
const sites: LiveSite[] = [];
afterEach(async () => {
  for (const site of sites.splice(0)) await site.dispose();
});

/** A copy of what stands here: opening changes a data folder. */
function copyOf(name: string): LiveSite {
  const site = new LiveSite();
  sites.push(site);
  unpack(path.join(import.meta.dirname, `${name}.tar.gz`), site);
  return site;
}

const storedOf = (name: string): Stored =>
  JSON.parse(readFileSync(path.join(import.meta.dirname, `${name}.json`), "utf8")) as Stored;

/** The log of `idempotent` as a broker finds it at its start, at the time when it was written: producers expire. */
async function openLog(folder: string, broker: number, writtenAtMs: number): Promise<PartitionLog> {
  const clock = new FakeClock();
  await clock.advance(writtenAtMs - clock.now());
  const disk = new NodeDisk(path.join(folder, `broker-${broker}`));
  const ports = { disk, clock, logger: silent, random: nodeRandom };
  const data = await DataFolder.open({ ...ports, clusterId: "", brokerId: brokerId(broker) });
  const partitions = await new LogFolders(ports, data).recover(() => defaultLogConfig);
  expect(partitions.map(({ isDamaged }) => isDamaged)).not.toContain(true);
  const found = partitions.find(({ topic }) => topic === "idempotent");
  if (found === undefined) throw new Error(`broker ${broker} has no log of idempotent`);
  return found.log as PartitionLog;
}

const batchAt = ({ id, epoch }: StoredProducer, baseSequence: number): Buffer =>
  buildBatch(
    Array.from({ length: BATCH_RECORDS }, () => ({ value: "again", timestamp: 1 })),
    { producer: { id, epoch, baseSequence } },
  );

/** Leaderships return a few seconds after a restart. A group whose coordinator moves can be missing from a listing. */
async function hasPreferredLeaders(site: LiveSite): Promise<boolean> {
  return (await site.status()).partitions.every(({ leader, replicas }) => leader === replicas[0]);
}

const WITH_CHECKSUMS = ["aefc575", "89f553c", "69ca4b0f"].flatMap((writer) => [
  `${writer}/stopped`,
  `${writer}/killed`,
]);

describe.each(["stopped", "killed", "2a462ab/stopped", ...WITH_CHECKSUMS])("the stored cluster %s", (name) => {
  test("opens with every record, offset, commit and setting", async () => {
    const site = copyOf(name);
    expect(existsSync(path.join(site.folder, "controller", "snapshot"))).toBe(true);
    await site.started("-f", path.join(import.meta.dirname, "cluster.yaml"));
    await until(async () => (await site.isWhole()) && (await hasPreferredLeaders(site)));
    const { world, clusterId } = storedOf(name);
    expect(site.clusterFile().clusterId).toBe(clusterId);
    expect(await worldOf(site)).toEqual(world);
  });

  test("knows on every broker what each idempotent producer wrote last", async () => {
    const site = copyOf(name);
    const { producers, writtenAtMs } = storedOf(name);
    expect(producers.length).toBeGreaterThanOrEqual(2);
    for (const broker of [0, 1, 2]) {
      const log = await openLog(site.folder, broker, writtenAtMs);
      for (const producer of producers) {
        const [sequence, baseOffset] = producer.batches.at(-1)!;
        const check = (baseSequence: number) => log.producers.check(batchAt(producer, baseSequence), 0);
        expect(check(sequence)).toMatchObject({ kind: "duplicate", baseOffset });
        expect(check(sequence + BATCH_RECORDS)).toEqual({ kind: "append" });
        expect(check(sequence + 2 * BATCH_RECORDS)).toEqual(OUT_OF_ORDER);
      }
      await log.close();
    }
  });
});

test.each(WITH_CHECKSUMS)("the checksums of the stored cluster %s are valid", async (name) => {
  const site = copyOf(name);
  for (const broker of [0, 1, 2]) {
    const disk = new NodeDisk(path.join(site.folder, `broker-${broker}`));
    const found = judgeDirectory(await readDirectoryFiles(disk));
    expect(found).toMatchObject({ meta: "verified", hasOlderVersionRun: false, hasLostCheckpoints: false });
    expect([...found.problems, ...(await checkMetadataFiles(disk))]).toEqual([]);
    expect(found.checkpoints.get("trimmed-0")).toMatchObject({ isVerified: true, isStartConfirmed: true });
    await (await openLog(site.folder, broker, storedOf(name).writtenAtMs)).close();
  }
});
