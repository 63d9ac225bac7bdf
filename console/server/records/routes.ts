import { type Check, flag, nullable, object, oneOf, optional, text, whole } from "#base/shape.ts";
import type { EventOf, InputOf } from "../../api/api.ts";
import { COLUMNS_MAX, FILTER_LENGTH_MAX, type RecordRow } from "../../api/records.ts";
import { anyOf, countUpTo, listUpTo, textUpTo } from "../input-checks.ts";
import { change, query, type Route, type StreamContext, stream } from "../route.ts";
import { subjectsOf } from "./encode-record.ts";
import { tailTopic } from "./live-tail.ts";
import { checkResend, produceRecord, resendRecord } from "./produce-record.ts";
import { limited, runJob } from "./resources.ts";
import { describeRecord, fetchRecord } from "./stored-record.ts";
import { scanTopic } from "./topic-scan.ts";

const ROWS_MAX = 5000;
const PARTITIONS_MAX = 100_000;
/** Large results are sent in pieces, so that the main thread never encodes much at once. */
const PIECE_BYTES = 384 * 1024;

const [topic, index] = [textUpTo(249), whole(0)];
const part = oneOf("key", "value");
const queryFields = {
  topic,
  partitions: nullable(listUpTo(PARTITIONS_MAX, index)),
  isCommittedOnly: flag,
  filter: nullable(object({ kind: oneOf("text", "cel"), source: textUpTo(FILTER_LENGTH_MAX) })),
};
const ranges = listUpTo(PARTITIONS_MAX, object({ partition: index, from: index, to: index }));
const extent = anyOf(
  object({ kind: oneOf("all") }),
  object({ kind: oneOf("since", "until"), timestampMs: index }),
  object({ kind: oneOf("offset"), offset: index }),
  object({ kind: oneOf("ranges"), ranges }),
);
const fieldPath: Check = (value) => listUpTo(65, anyOf(text, index))(value) && part((value as unknown[])[0]);
const columns = listUpTo(COLUMNS_MAX, fieldPath);
const limit = countUpTo(ROWS_MAX);
const position = { partition: index, offset: index };
const address = { topic, topicId: optional(textUpTo(22)), ...position };
const destination = { topic, partition: nullable(index), partitioner: optional(oneOf("java", "librdkafka", "same")) };
const typedJson = object({ encoding: oneOf("schema"), text, schema: textUpTo(100), message: nullable(textUpTo(512)) });
const typedBytes = nullable(anyOf(object({ encoding: oneOf("utf8", "hex", "base64"), text }), typedJson));
const headers = listUpTo(1000, object({ name: text, value: text }));

function* piecesOf(bytes: Uint8Array): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
    yield Buffer.from(bytes.buffer, bytes.byteOffset + at, Math.min(PIECE_BYTES, bytes.length - at));
  }
}

const read = (input: InputOf<"records.read">, context: StreamContext<EventOf<"records.read">>): Promise<void> =>
  scanTopic(context, {
    ...input,
    isBackward: input.isNewestFirst,
    output: { columns: input.columns },
    report: (rows, progress) => context.send({ ...progress, rows: rows as RecordRow[] }),
  });

const exportLines = (input: InputOf<"records.export">, context: StreamContext<EventOf<"records.export">>) =>
  scanTopic(context, {
    ...input,
    isBackward: false,
    output: "lines",
    limit: null,
    async report(lines, progress) {
      // A piece may end within a character.
      const decoder = new TextDecoder();
      for (const piece of piecesOf(Buffer.concat(lines as Uint8Array[]))) {
        await context.send({ text: decoder.decode(piece, { stream: true }) });
      }
      await context.send({ ...progress, exported: lines.length });
    },
  });

async function download(input: InputOf<"records.download">, context: StreamContext<EventOf<"records.download">>) {
  const bytes = await fetchRecord(input, context).then(({ job }) =>
    runJob(context, { kind: "bytes", part: input.part, ...job }),
  );
  for (const piece of piecesOf(bytes)) await context.send({ base64: piece.toString("base64") });
}

export const recordsRoutes: readonly Route[] = [
  stream("records.read", object({ ...queryFields, extent, isNewestFirst: flag, columns, limit }), limited(read)),
  stream(
    "records.tail",
    object({
      ...queryFields,
      columns,
      partitionCount: index,
      from: listUpTo(PARTITIONS_MAX, object({ ...position, leaderEpoch: optional(index) })),
    }),
    limited(tailTopic, { budget: "tails" }),
  ),
  stream("records.export", object({ ...queryFields, extent }), limited(exportLines)),
  query("records.describe", object(address), limited(describeRecord)),
  // A download holds its whole record until the browser has read it.
  stream("records.download", object({ ...address, part }), limited(download, { weight: 6 })),
  query("records.subjects", object({ topic }), limited(subjectsOf)),
  query("records.checkResend", object({ from: object(address), topic }), limited(checkResend)),
  change("records.produce", object({ ...destination, key: typedBytes, value: typedBytes, headers }), produceRecord),
  change("records.resend", object({ from: object(address), to: object(destination) }), limited(resendRecord)),
];
