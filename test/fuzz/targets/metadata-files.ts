import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { nodeClock } from "#adapters/node-clock.ts";
import { crc32c } from "#base/crc32c.ts";
import { silent } from "#base/logging.ts";
import type { Disk } from "#ports/disk.ts";
import { MetadataFile } from "../../../broker/control/metadata-file.ts";
import { type ImageUpdate, MetadataImage } from "../../../broker/control/metadata-image.ts";
import { decodeMetadataJournal, JOURNAL_FILE, MetadataJournal } from "../../../broker/control/metadata-journal.ts";
import { decodeSnapshot, encodeSnapshot } from "../../../broker/storage/producers/producer-snapshot.ts";
import { LogFixture } from "../../../broker/storage/testing/log-fixture.ts";
import { MemoryDisk } from "../../../broker/storage/testing/memory-disk.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import { FIRST_VERSION } from "../../../controller/machine/state.ts";
import { FileStore } from "../../../controller/store/file-store.ts";
import { comparable, type Target } from "../target.ts";
import { diskWith, imageOf } from "./disk-image.ts";
import { ROWS, versionAt } from "./metadata-samples.ts";

interface Stored extends Pick<Target, "errors"> {
  readonly owner: string;
  readonly disk: MemoryDisk;
  /** Every state that was stored, oldest first. */
  readonly states: readonly unknown[];
  /** Returns null if the files are discarded. */
  load(disk: Disk): Promise<unknown>;
}

/** One target for each file. Damage may lose the newest states, but never produces a state that was not stored. */
async function targetsOf({ owner, disk, states, load, errors = [] }: Stored): Promise<Target[]> {
  const image = await imageOf(disk);
  const stored = states.map(comparable);
  return Array.from(image, ([file, bytes]) => ({
    name: `${file} of the ${owner}`,
    samples: [{ bytes, value: states.at(-1) }],
    decode: async (content) => {
      const loaded = comparable(await load(await diskWith(image, { file, content })));
      const isStored = loaded === null || stored.some((state) => isDeepStrictEqual(state, loaded));
      assert(isStored, `a state was loaded that was never stored: ${JSON.stringify(loaded)}`);
      return loaded;
    },
    errors,
  }));
}

const updateAt = (sequence: number): ImageUpdate => ({
  kind: sequence === 1 ? "snapshot" : "delta",
  version: versionAt(sequence),
  writer: "writer",
  rows: { ...ROWS, brokerConfigs: [{ broker: "", config: { "log.retention.ms": String(sequence) } }] },
});

async function brokerImage(): Promise<Stored> {
  const [disk, image] = [new MemoryDisk(), new MetadataImage()];
  image.apply(updateAt(1));
  await new MetadataFile(disk, image).save(updateAt(1));
  const load = async (from: Disk): Promise<unknown> => {
    const file = new MetadataFile(from, new MetadataImage());
    return (await file.load()) === null ? null : file.newest.asUpdate();
  };
  return { owner: "broker", disk, states: [image.asUpdate()], load };
}

async function brokerJournal(): Promise<Stored> {
  const [disk, image] = [new MemoryDisk(), new MetadataImage()];
  const journal = new MetadataJournal(disk);
  const states: ImageUpdate[] = [];
  for (const update of [1, 2, 3].map(updateAt)) {
    image.apply(update);
    await (update.kind === "snapshot" ? journal.begin(update) : journal.append([update]));
    states.push(image.asUpdate());
  }
  const load = async (from: Disk): Promise<unknown> =>
    decodeMetadataJournal((await from.readFile(JOURNAL_FILE))!).image?.asUpdate() ?? null;
  return { owner: "broker", disk, states, load };
}

async function controllerStore(): Promise<Stored> {
  const disk = new MemoryDisk();
  const storeOn = (on: Disk): FileStore =>
    new FileStore({ disk: on, clock: nodeClock, logger: silent }, { journalBytesMin: 700 });
  const load = async (from: Disk): Promise<unknown> => {
    const { version, state } = await storeOn(from).load();
    return { version, state };
  };
  const rows: Change[] = [
    ...ROWS.topics.map((row) => ({ kind: "topic", row }) as const),
    ...ROWS.partitions.map((row) => ({ kind: "partition", row }) as const),
  ];
  const states: unknown[] = [];
  // The first commit is large enough to become the snapshot.
  for (const sequence of [1, 2, 3]) {
    const store = storeOn(disk);
    await store.load();
    const changes: Change[] = sequence === 1 ? rows : [{ kind: "nextProducerId", value: 1000 * sequence }];
    const expected = sequence === 1 ? FIRST_VERSION : versionAt(sequence - 1);
    await store.commit({ expected, version: versionAt(sequence), writer: "writer", changes });
    await store.close();
    states.push(await load(disk));
  }
  return { owner: "controller", disk, states, load, errors: ["STORE_CORRUPT"] };
}

/** The checksum is corrected, so that mutations reach the entries. Kafka writes this format too. */
async function producerSnapshot(): Promise<Target> {
  const [CRC_AT, ENTRIES_AT] = [2, 6];
  const fixture = new LogFixture();
  const log = await fixture.open();
  for (const id of [7, 8])
    fixture.append(["value"], { producer: { id, epoch: 0, baseSequence: 0 }, isTransactional: id > 7 });
  const bytes = encodeSnapshot(log.producers);
  return {
    name: "producer snapshot entries",
    samples: [{ bytes, value: bytes }],
    decode: (input) => {
      if (input.length >= ENTRIES_AT) input.writeUint32BE(crc32c(input.subarray(ENTRIES_AT)), CRC_AT);
      const states = decodeSnapshot(input, fixture.clock.now());
      return states === null ? null : encodeSnapshot(states);
    },
    weight: 3,
  };
}

export async function metadataFileTargets(): Promise<Target[]> {
  const stores = [await brokerImage(), await brokerJournal(), await controllerStore()];
  return [...(await Promise.all(stores.map(targetsOf))).flat(), await producerSnapshot()];
}
