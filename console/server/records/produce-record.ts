import { randomInt } from "node:crypto";
import { produce } from "#protocol/apis/00-produce.ts";
import { kafkaErrorIn, throwIfError } from "../../../client/errors.ts";
import type { Connection } from "../../../client/network/connection.ts";
import { Partitioner } from "../../../client/producer/partitioner.ts";
import { writeBatches } from "../../../client/producer/produce-request.ts";
import { subjectWarnings } from "../../../client/schemas/subject-check.ts";
import { RECORD_PARTS, type RecordPart, withoutIdHeader } from "../../../client/schemas/wire-format.ts";
import type { InputOf, OutputOf } from "../../api/api.ts";
import { unknownOutcome } from "../../api/changes.ts";
import { ProblemError } from "../../api/problem.ts";
import type { RecordPosition, TypedBytes } from "../../api/records.ts";
import type { RequestContext } from "../route.ts";
import { encodePart } from "./encode-record.ts";
import { limited, runJob, viewerResources } from "./resources.ts";
import { fetchRecord } from "./stored-record.ts";
import { RETRY_BUDGET_MS, RETRY_MS, TopicSource } from "./topic-source.ts";

type Destination = InputOf<"records.resend">["to"];

const ACKS_MS_MAX = 5000;
/** After these errors of a produce request the record may be in the log. */
const UNCERTAIN = [
  "REQUEST_TIMED_OUT",
  "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
  "NOT_LEADER_OR_FOLLOWER",
  "KAFKA_STORAGE_ERROR",
  "UNKNOWN_SERVER_ERROR",
];

function bytesOf(typed: TypedBytes | null, name: string): Buffer | null {
  if (typed === null) return null;
  const { encoding } = typed;
  if (encoding === "utf8") return Buffer.from(typed.text);
  const text = typed.text.replace(/\s/g, "");
  // Node stops silently at the first character that does not fit.
  const isValid = encoding === "hex" ? /^[\da-f]*$/i.test(text) && text.length % 2 === 0 : isBase64(text);
  if (isValid) return Buffer.from(text, encoding);
  throw new ProblemError({ kind: "invalid", message: `the ${name} is not valid ${encoding}` });
}

const isBase64 = (text: string): boolean => /^[\w+/-]*={0,2}$/.test(text) && text.replace(/=/g, "").length % 4 !== 1;

export async function produceRecord(
  input: InputOf<"records.produce">,
  context: RequestContext,
): Promise<RecordPosition> {
  const partOf = async (part: RecordPart): Promise<Buffer | null> => {
    const typed = input[part];
    if (typed?.encoding !== "schema") return bytesOf(typed, part);
    return await limited(encodePart)({ topic: input.topic, part, typed }, context);
  };
  const [key, value] = [await partOf("key"), await partOf("value")];
  let headers = input.headers.map((header) => [Buffer.from(header.name), Buffer.from(header.value)] as const);
  for (const part of RECORD_PARTS) if (input[part]?.encoding === "schema") headers = withoutIdHeader(headers, part);
  const [writer] = writeBatches([{ key, value, headers, partition: null, timestampMs: null }], Date.now());
  return write({ batch: writer!.batch(), key }, { ...input, partitioner: input.partitioner ?? "java" }, context);
}

export async function checkResend(
  { from, topic }: InputOf<"records.checkResend">,
  context: RequestContext,
): Promise<OutputOf<"records.checkResend">> {
  // Viewers share an external registry's credentials, so the topic's ACLs are checked first.
  await TopicSource.open(context, { topic, isCommittedOnly: false, operation: "WRITE" });
  const { job } = await fetchRecord(from, context);
  const { schemaIds } = await runJob(context, { kind: "copy", ...job });
  const { viewer } = context;
  const target = { topic, kafka: viewer.instance(viewerResources).kafka, external: viewer.console.options.registry };
  // The reason of a failed check can contain the registry's address.
  const warnings = (await subjectWarnings(schemaIds, target)).filter(({ kind }) => kind !== "unchecked");
  return { warnings: warnings.map(({ text }) => text) };
}

export async function resendRecord({ from, to }: InputOf<"records.resend">, context: RequestContext) {
  const { job } = await fetchRecord(from, context);
  const keepsPartition = to.partitioner === undefined ? to.topic === from.topic : to.partitioner === "same";
  const partition = to.partition ?? (keepsPartition ? from.partition : null);
  return write(await runJob(context, { kind: "copy", ...job }), { ...to, partition }, context);
}

/**
 * Writes a batch of one record with acks=all, and creates no topic. The request is sent at most once: without a
 * producer id a retry could write the record twice, so the user decides.
 */
async function write(
  { batch, key }: { batch: Uint8Array; key: Uint8Array | null },
  to: Destination,
  context: RequestContext,
): Promise<RecordPosition> {
  const source = await TopicSource.open(context, { topic: to.topic, isCommittedOnly: false, operation: "WRITE" });
  if (to.partition !== null) source.partitions([to.partition]);
  const hash = to.partitioner === "same" ? undefined : to.partitioner;
  if (to.partition === null && hash === undefined && key !== null && source.leaders.length > 1) {
    const message = `the record has a key; choose the partitioner of the producers of ${to.topic}, or a partition`;
    throw new ProblemError({ kind: "invalid", message });
  }
  const record = { key: key && Buffer.from(key), value: null, headers: [], partition: to.partition, timestampMs: null };
  const [partition = 0] = new Partitioner(randomInt(2 ** 31), hash).split([record], source.leaders).keys();
  const connection = await leaderConnection(source, partition, context);
  try {
    const topicData = [{ name: to.topic, partitionData: [{ index: partition, records: batch }] }];
    const { responses } = throwIfError(await connection.send(produce, { acks: -1, timeoutMs: ACKS_MS_MAX, topicData }));
    return { partition, offset: responses[0]!.partitionResponses[0]!.baseOffset };
  } catch (error) {
    const reason = source.retriableReason(error);
    const kafkaError = kafkaErrorIn(error);
    if (kafkaError === null || UNCERTAIN.includes(kafkaError.errorName)) {
      throw new ProblemError(unknownOutcome(`${reason}; look for the record in partition ${partition}`));
    }
    const kind = kafkaError.isRetriable ? "unavailable" : "invalid";
    throw new ProblemError({ kind, message: `the record was not written: ${reason}` });
  }
}

async function leaderConnection(source: TopicSource, partition: number, context: RequestContext): Promise<Connection> {
  const { kafka } = context.viewer.instance(viewerResources);
  const untilMs = performance.now() + RETRY_BUDGET_MS;
  for (;;) {
    const leader = source.leaderOf(partition);
    const connection =
      leader === null
        ? `partition ${partition} has no leader`
        : await kafka.connection(leader, "produce").catch((error: unknown) => source.retriableReason(error));
    if (typeof connection !== "string") return connection;
    if (performance.now() > untilMs) {
      throw new ProblemError({ kind: "unavailable", message: `the record was not written: ${connection}` });
    }
    await source.pause(RETRY_MS);
    await source.refresh();
  }
}
