import { framingOf, RECORD_PARTS, type RecordBytes } from "./wire-format.ts";

/** Binary data that starts with a zero can have any number of apparent schema ids. */
const IDS_MAX = 1000;

/** The schema ids of some keys and values. Null stands for bytes without a schema id. */
export interface SchemaIds {
  readonly key: Set<number | string | null>;
  readonly value: Set<number | string | null>;
}

export const emptySchemaIds = (): SchemaIds => ({ key: new Set(), value: new Set() });

/** @returns whether the record has added anything. */
export function addSchemaIds(ids: SchemaIds, record: Omit<RecordBytes, "topic">): boolean {
  const countBefore = ids.key.size + ids.value.size;
  for (const part of RECORD_PARTS) {
    if (record[part] === null) continue;
    const id = framingOf(record, part)?.id ?? null;
    if (id === null || ids[part].size < IDS_MAX) ids[part].add(id);
  }
  return ids.key.size + ids.value.size > countBefore;
}
