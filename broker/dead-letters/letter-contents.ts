import { type DropReason, LETTER_HEADER_PREFIX, letterHeaders } from "#contract/dead-letter-headers.ts";
import { SCHEMA_ID_HEADERS } from "#contract/schema-id-headers.ts";
import type { OpenedRecord, RecordHeader } from "#protocol/records/record-batch-records.ts";
import type { WrittenRecord } from "#protocol/records/record-batch-writer.ts";

export type SourceRecord = Pick<OpenedRecord, "key" | "value" | "headers">;
export type Contents = Pick<WrittenRecord, "key" | "value" | "headers">;

/** How much of its source record a letter has. */
const EXTENTS = ["all", "decodable", "nothing"] as const;
type Extent = (typeof EXTENTS)[number];

export interface LetterForm {
  readonly extent: Extent;
  /** Without the topic id and the drop reason, which must not displace any part of the record. */
  readonly isBrief: boolean;
}

/** A letter that is too large gets the next form. */
export const FORMS: readonly LetterForm[] = EXTENTS.flatMap((extent) => [
  { extent, isBrief: false },
  { extent, isBrief: true },
]);

export const letterHeader = (name: string, value: string | number): WrittenRecord["headers"][number] => ({
  key: Buffer.from(LETTER_HEADER_PREFIX + name),
  value: Buffer.from(String(value)),
});

export const reasonHeader = (reason: DropReason): WrittenRecord["headers"][number] =>
  letterHeader(letterHeaders.dropReason, reason);

const isSchemaId = ({ key }: RecordHeader): boolean => key === SCHEMA_ID_HEADERS.key || key === SCHEMA_ID_HEADERS.value;

/** What a letter copies of `record`. The header `__dlq.errors.dropped` names the parts that `extent` omits. */
export function contentsOf(record: SourceRecord, { extent, isBrief }: LetterForm): Contents {
  // A replayed letter has the headers of its earlier failure, which would contradict the new ones.
  const all = record.headers.filter(({ key }) => !key.startsWith(LETTER_HEADER_PREFIX));
  const kept = extent === "all" ? all : extent === "decodable" ? all.filter(isSchemaId) : [];
  const { key, value } = extent === "nothing" ? { key: null, value: null } : record;
  const dropped = [
    ...(key === record.key ? [] : ["key"]),
    ...(value === record.value ? [] : ["value"]),
    ...(kept.length === all.length ? [] : ["headers"]),
  ];
  const headers: Contents["headers"][number][] = kept.map((one) => ({
    key: one.keyBytes ?? Buffer.from(one.key),
    value: one.value,
  }));
  if (dropped.length > 0) {
    headers.push(letterHeader(letterHeaders.dropped, dropped.join(",")));
    if (!isBrief) headers.push(reasonHeader("RecordTooLarge"));
  }
  return { key, value, headers };
}
