import { crc32c } from "#base/crc32c.ts";
import type { ListedObject } from "#ports/object-store.ts";
import { recordBytesOf } from "../../remote/format/versioned-record.ts";
import { listed } from "../../remote/store/list-all.ts";
import type { BundleName } from "../format/backup-keys.ts";
import { decodeTable, type StoredChunk } from "../format/bundle-codec.ts";
import type { BundleRun } from "../format/restore-point.ts";
import type { StoredBackup } from "./stored-backup.ts";

/** The table of several thousand chunks fits, and so does the whole bundle of a quiet broker. */
export const HEAD_BYTES = 256 * 1024;

export type ListedBundle = BundleName & ListedObject;

export interface ReadChunk extends StoredChunk {
  /** Null if they are damaged. */
  readonly batches: Uint8Array | null;
}

/** Whether the run may have a chunk in the bundle. */
export const spans = (run: BundleRun, { writer, sequence }: BundleName): boolean =>
  run.writer === writer && run.firstSequence <= sequence && sequence <= run.lastSequence;

/** The stored bundles that the runs span. Those of each writer ascend. */
export async function listBundles({ store, keys }: StoredBackup, runs: readonly BundleRun[]): Promise<ListedBundle[]> {
  const listOne = async (writer: string, own: readonly BundleRun[]): Promise<ListedBundle[]> => {
    const first = own.reduce((min, run) => Math.min(min, run.firstSequence), Infinity);
    const last = own.reduce((max, run) => Math.max(max, run.lastSequence), 0);
    const after = first === 0 ? undefined : keys.bundle({ writer, sequence: first - 1 });
    const bundles: ListedBundle[] = [];
    for await (const object of listed(store, `${keys.bundlesPrefix}${writer}/`, { after })) {
      const name = keys.parseBundle(object.key);
      if (name === null) continue;
      if (own.some((run) => spans(run, name))) bundles.push({ ...object, ...name });
      if (name.sequence >= last) break;
    }
    return bundles;
  };
  const byWriter = Map.groupBy(runs, ({ writer }) => writer);
  return (await Promise.all([...byWriter].map(([writer, own]) => listOne(writer, own)))).flat();
}

/** The wanted chunks, usually with one or two requests. Null if the bundle is missing or its table is damaged. */
export async function readChunks(
  { store }: StoredBackup,
  bundle: ListedBundle,
  isWanted: (chunk: StoredChunk) => boolean,
): Promise<ReadChunk[] | null> {
  const read = async (position: number, end: number): Promise<Uint8Array> => {
    const sizeBytes = Math.min(end, bundle.sizeBytes) - position;
    return (sizeBytes > 0 ? await store.get(bundle.key, { position, sizeBytes }) : null) ?? new Uint8Array();
  };
  let bytes = await read(0, HEAD_BYTES);
  if (recordBytesOf(bytes) > bytes.length) bytes = await read(0, recordBytesOf(bytes));
  const chunks = decodeTable(bytes, bundle)?.filter(isWanted);
  if (chunks === undefined) return null;
  if (chunks.length === 0) return [];
  const end = chunks.at(-1)!.position + chunks.at(-1)!.sizeBytes;
  const start = end <= bytes.length ? 0 : chunks[0]!.position;
  if (start > 0) bytes = await read(start, end);
  return chunks.map((chunk) => {
    const batches = bytes.subarray(chunk.position - start, chunk.position - start + chunk.sizeBytes);
    const isIntact = batches.length === chunk.sizeBytes && crc32c(batches) === chunk.checksum;
    return { ...chunk, batches: isIntact ? batches : null };
  });
}
