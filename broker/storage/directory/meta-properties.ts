import { textOf } from "#base/checked-file.ts";
import { crc32c } from "#base/crc32c.ts";
import type { BrokerId, StorageId } from "#base/ids.ts";
import type { Owner } from "./directory-record.ts";

export const META_NAME = "meta.properties";

/** Older versions and Kafka ignore this key. A file that has it also says that checksummed checkpoints must exist. */
const CHECKSUM_KEY = "tidemark.crc32c";
const KEYS = ["cluster.id", "node.id", "directory.id"];

export type MetaProperties =
  { readonly kind: "verified" | "unverified"; readonly owner: Owner } | { readonly kind: "missing" | "damaged" };

const linesOf = ({ clusterId, brokerId, storageId }: Owner): string =>
  `version=1\ncluster.id=${clusterId}\nnode.id=${brokerId}\ndirectory.id=${storageId}\n`;

const checksumOf = (owner: Owner): string => String(crc32c(Buffer.from(linesOf(owner))));

export const encodeMetaProperties = (owner: Owner): Uint8Array =>
  Buffer.from(`${linesOf(owner)}${CHECKSUM_KEY}=${checksumOf(owner)}\n`);

/** While it has a write-ahead log, version 0.7.0 adds a guard: a comment, and CRLF at the end of one line. */
export const hasGuard = (content: Uint8Array | undefined): boolean =>
  content !== undefined && textOf(content).includes("\r");

export function decodeMetaProperties(content: Uint8Array | null): MetaProperties {
  if (content === null) return { kind: "missing" };
  const lines = textOf(content).split(/\r?\n/);
  const values = new Map(lines.map((line) => [line.slice(0, line.indexOf("=")), line.slice(line.indexOf("=") + 1)]));
  const [clusterId, nodeId, storageId] = KEYS.map((key) => values.get(key));
  if (clusterId === undefined || storageId === undefined || !/^\d{1,9}$/.test(nodeId ?? "")) return { kind: "damaged" };
  const owner = { clusterId, brokerId: Number(nodeId) as BrokerId, storageId: storageId as StorageId };
  const checksum = values.get(CHECKSUM_KEY);
  if (checksum === undefined) return { kind: "unverified", owner };
  return checksum === checksumOf(owner) ? { kind: "verified", owner } : { kind: "damaged" };
}
