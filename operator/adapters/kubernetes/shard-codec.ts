import { crc32 } from "node:zlib";
import { TidemarkError } from "#base/errors.ts";
import { controllerEpoch } from "#base/ids.ts";
import { type Check, isObject, list, nullable, object, parseJson, text, whole } from "#base/shape.ts";
import type { MetadataVersion } from "#contract/rows.ts";
import { backupRowsOf, hasSecurity, type State, type StoredState } from "../../../controller/machine/state.ts";
import { isKnownFormat, STORED_FORMAT } from "../../../controller/machine/stored-format.ts";
import type { ShardObject } from "./shard-objects.ts";
import type { RowState, StoredRow } from "./shard-rows.ts";

/* What `spec.data` of each kind of object holds, as JSON (docs/adr/0010). Decoders throw STORE_CORRUPT. */

/** A version of the metadata: (controller epoch, sequence). */
export type Mark = readonly [epoch: number, sequence: number];

export const markOf = (version: MetadataVersion): Mark => [version.controllerEpoch, version.sequence];
export const versionOf = ([epoch, sequence]: Mark): MetadataVersion => ({
  controllerEpoch: controllerEpoch(epoch),
  sequence,
});
export const isSameMark = (a: Mark, b: Mark): boolean => a[0] === b[0] && a[1] === b[1];
export const isLaterMark = (a: Mark, b: Mark): boolean => (a[0] === b[0] ? a[1] > b[1] : a[0] > b[0]);

interface Data {
  readonly format: number;
}

export interface ShardData extends Data {
  /** The shard's mark before its last write, and the rows that this write replaced: it may never have counted. */
  readonly base: Mark;
  readonly undo: readonly StoredRow[];
  readonly rows: readonly StoredRow[];
}

interface Committed extends Data {
  readonly version: Mark;
  /** The controller that made this version. */
  readonly committer: string;
}

/** One version of the metadata: everything that is not a row, and which write of each shard belongs to it. */
export interface Index extends Committed, Omit<StoredState, keyof RowState> {
  readonly shards: readonly (readonly [number: number, epoch: number, sequence: number])[];
  /** Absent as long as there has been no user and no rule. */
  readonly decoyKey?: string;
}

/** Names a page and its content. Pages are used again, so the number alone would not do. */
export type PageLink = readonly [number: number, checksum: number];

export interface PageData extends Data {
  readonly previous: PageLink | null;
  readonly entries: readonly unknown[];
}

/** The newest version, as an earlier one and the commits since. */
export interface JournalHead extends Committed {
  readonly journal: {
    /** The page that has the earlier version's index. */
    readonly index: PageLink;
    readonly last: PageLink | null;
    readonly pageCount: number;
    /** Entries that follow those of the last page. */
    readonly tail: readonly unknown[];
  };
}

/** What counts. */
export type Head = Index | JournalHead;

/** The controller that may write. A takeover changes it first, which ends every commit of the earlier controller. */
export interface Fence {
  readonly epoch: number;
  readonly writer: string;
}

export type RootData = Head & { readonly fence: Fence };

export function indexOf(state: State, { committer, shards }: Pick<Index, "committer" | "shards">): Index {
  return {
    format: STORED_FORMAT,
    clusterId: state.clusterId,
    nextBrokerEpoch: state.nextBrokerEpoch,
    nextProducerId: state.nextProducerId,
    brokers: [...state.brokers.values()],
    brokerConfigs: [...state.brokerConfigs].map(([broker, config]) => ({ broker, config })),
    history: state.history,
    ...(hasSecurity(state) ? { decoyKey: state.security.decoyKey } : {}),
    ...backupRowsOf(state),
    version: markOf(state.version),
    committer,
    shards,
  };
}

const numbers = list(whole(0));
const objects = list(isObject);
const storedRows = list((row) => Array.isArray(row) && text(row[0]) && (row.length === 1 || isObject(row[1])));
const committed = { version: numbers, committer: text };
const index = object({
  ...committed,
  shards: list(numbers),
  brokers: objects,
  brokerConfigs: objects,
  history: isObject,
});
const journal = object({ index: numbers, last: nullable(numbers), pageCount: whole(0), tail: objects });
const journalHead = object({ ...committed, journal });
const fenced = object({ fence: object({ epoch: whole(0), writer: text }) });

export const decodeShard = decoder<ShardData>(object({ base: numbers, undo: storedRows, rows: storedRows }));
export const decodeIndex = decoder<Index>(index);
export const decodePage = decoder<PageData>(object({ previous: nullable(numbers), entries: objects }));
export const decodeRoot = decoder<RootData>((root) => fenced(root) && (index(root) || journalHead(root)));

const CHECKSUM_AT_END = /,"crc":(\d+)}$/;

/** JSON with a last field `crc`: the CRC-32 of the text without that field. Older operators ignore it. */
export function checkedText(data: object): string {
  const plain = JSON.stringify(data);
  return `${plain.slice(0, -1)},"crc":${crc32(plain)}}`;
}

function isChecksumValid(data: string): boolean {
  const end = CHECKSUM_AT_END.exec(data.slice(-32));
  return end !== null && crc32(`${data.slice(0, -end[0].length)}}`) === Number(end[1]);
}

function decoder<T>(hasShape: Check): (object: ShardObject) => T {
  return ({ metadata: { name }, spec }) => {
    const value = parseJson(spec.data);
    if (!isObject(value)) throw unreadable(name);
    // An older operator writes no checksum.
    if ("crc" in value && !isChecksumValid(spec.data)) throw unreadable(name);
    const { format } = value;
    if (typeof format !== "number" || !isKnownFormat(format)) {
      throw new TidemarkError(
        "STORE_CORRUPT",
        `MetadataShard ${name} has format ${String(format)}, unknown to this operator; run the version that wrote it`,
      );
    }
    if (!hasShape(value)) throw unreadable(name);
    return value as T;
  };
}

export const unreadable = (name: string): TidemarkError =>
  new TidemarkError("STORE_CORRUPT", `MetadataShard ${name} is unreadable; recover the metadata from the brokers`);
