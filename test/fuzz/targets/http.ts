import { PIECE_LENGTH } from "../../../broker/http/api/large-json.ts";
import { acceptedOf, EVENTS_TYPE, type Format, formatOf, NDJSON_TYPE } from "../../../broker/http/api/media-types.ts";
import type { IncomingRecord } from "../../../broker/http/api/produce/incoming-record.ts";
import { readJsonRecords } from "../../../broker/http/api/produce/json-records.ts";
import { recordOfLine } from "../../../broker/http/api/produce/record-line.ts";
import { eventQuery, recordQuery } from "../../../broker/http/api/read/query.ts";
import { finished, type Sample, type Target } from "../target.ts";

const VALUES: Readonly<Record<Format, { readonly given: unknown; readonly stored: string }>> = {
  json: { given: { id: 1, items: [1.5, "ü", null] }, stored: '{"id":1,"items":[1.5,"ü",null]}' },
  binary: { given: "Ynl0ZXM=", stored: "bytes" },
  text: { given: "text ✓", stored: "text ✓" },
};

const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));

function recordsInBody(input: Buffer, format: Format): unknown {
  const records: IncomingRecord[] = [];
  const take = (record: IncomingRecord): null => {
    records.push(record);
    return null;
  };
  return finished(readJsonRecords(input.toString(), { format, mayNamePartition: true }, take)) ?? records;
}

function bodyTargets(format: Format): Target[] {
  const { given, stored } = VALUES[format];
  const record = { key: given, value: given, partition: 1 };
  const value = { key: Buffer.from(stored), value: Buffer.from(stored), partition: 1, timestamp: null, headers: [] };
  const bodyOf = (length: number): Sample => ({
    bytes: json({ records: Array.from({ length }, () => record) }),
    value: Array.from({ length }, () => value),
  });
  const line: Sample = {
    bytes: json({
      ...record,
      timestamp: 1000,
      headers: [{ key: "name", value: "text" }],
    }),
    value: { ...value, timestamp: 1000, headers: [{ key: Buffer.from("name"), value: Buffer.from("text") }] },
  };
  const decode = (input: Buffer): unknown => recordsInBody(input, format);
  // A body of this size is parsed in pieces.
  const large = bodyOf(Math.ceil((2.5 * PIECE_LENGTH) / json(record).length));
  return [
    { name: `HTTP body, ${format}`, samples: [bodyOf(2)], decode, weight: 3 },
    { name: `large HTTP body, ${format}`, samples: [large], decode, weight: 0.1 },
    {
      name: `NDJSON line, ${format}`,
      samples: [line],
      decode: (input) => finished(recordOfLine(input, format)),
      weight: 3,
    },
  ];
}

const text = (input: string, value: unknown): Sample => ({ bytes: Buffer.from(input), value });

export function httpTargets(): Target[] {
  const start = { kind: "offset", offset: 5 };
  const query = {
    start,
    partition: "1",
    limit: 10,
    format: "text",
    group: null,
    commit: null,
    follows: false,
    lastEventId: null,
  };
  return [
    ...(Object.keys(VALUES) as Format[]).flatMap(bodyTargets),
    {
      name: "HTTP query",
      samples: [text("from=5&partition=1&limit=10&format=text", query)],
      decode: (input) => {
        const parameters = new URLSearchParams(input.toString());
        eventQuery(parameters);
        return recordQuery(parameters);
      },
    },
    {
      name: "HTTP Content-Type",
      samples: [text("application/vnd.kafka.binary.v2+json; charset=utf-8", "binary")],
      decode: (input) => formatOf({ contentType: input.toString("latin1"), contentEncoding: undefined }),
    },
    {
      name: "HTTP Accept",
      samples: [text(`text/html;q=0.9, ${NDJSON_TYPE};q=0.5`, NDJSON_TYPE)],
      decode: (input) => acceptedOf(input.toString("latin1"), [NDJSON_TYPE, EVENTS_TYPE]),
    },
  ];
}
