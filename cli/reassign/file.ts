import { TidemarkError } from "#base/errors.ts";
import { LOG_DIR } from "#contract/log-dir.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import { type TopicPartition, topicPartitionKey } from "../../client/topic-partition.ts";

/** A partition, and the brokers that are to have it; the preferred leader comes first. */
export interface Target extends TopicPartition {
  readonly replicas: readonly number[];
}

const FILE_FIELDS = ["version", "partitions", "moves", "brokers"];
const PARTITION_FIELDS = ["topic", "partition", "replicas", "log_dirs"];
/** A broker has one log directory, so its name means the same as Kafka's "any". */
const LOG_DIRS: readonly unknown[] = ["any", LOG_DIR];
/**
 * `kafka-reassign-partitions` prints each document on the line after a heading. `--generate` prints both of these, of
 * which the proposal is the plan. `--execute` prints only the current assignment, which is the plan of a rollback.
 */
const PRINTED_PLANS = [
  /^Proposed partition reassignment configuration\s+(.*)/m,
  /^Current partition replica assignment\s+(.*)/m,
];

/** The JSON that `kafka-reassign-partitions --reassignment-json-file` reads. */
export const reassignmentJson = (targets: readonly Target[]) => ({
  version: 1,
  partitions: targets.map(({ topic, partition, replicas }) => ({ topic, partition, replicas })),
});

/**
 * Reads a file or the output of `kafka-reassign-partitions` or of `tidemark reassign plan`, whose `moves` and `brokers`
 * are only informative. The plan of a balanced cluster has no partitions.
 * @param name  For messages.
 * @throws TidemarkError BAD_INPUT naming the first place that is wrong.
 */
export function readReassignments(text: string, name: string): Target[] {
  const file = objectOf(parsed(text, name), { name, at: "the file", fields: FILE_FIELDS });
  if (file["version"] !== 1) throw wrong(name, `version must be 1, not ${JSON.stringify(file["version"])}`);
  const { partitions } = file;
  if (!Array.isArray(partitions)) throw wrong(name, "partitions must be a list");
  const seen = new Set<string>();
  return partitions.map((entry: unknown, index) => {
    const target = targetOf(entry, { name, at: `partitions[${index}]` });
    if (seen.has(topicPartitionKey(target))) throw wrong(name, `${target.topic}-${target.partition} is listed twice`);
    seen.add(topicPartitionKey(target));
    return target;
  });
}

function parsed(text: string, name: string): unknown {
  const printed = PRINTED_PLANS.map((pattern) => pattern.exec(text)?.[1]).find((plan) => plan !== undefined);
  try {
    return JSON.parse(printed ?? text);
  } catch (cause) {
    const reason = Error.isError(cause) ? cause.message : String(cause);
    throw new TidemarkError("BAD_INPUT", `${name}: is not valid JSON: ${reason}`, { cause });
  }
}

interface Spot {
  readonly name: string;
  readonly at: string;
}

function objectOf(value: unknown, { name, at, fields }: Spot & { fields: readonly string[] }): Record<string, unknown> {
  if (typeof value !== "object" || value === null || Array.isArray(value)) throw wrong(name, `${at} must be an object`);
  const unknown = Object.keys(value).find((key) => !fields.includes(key));
  if (unknown !== undefined)
    throw wrong(name, `${at} has an unknown field ${JSON.stringify(unknown)}; known: ${fields.join(", ")}`);
  return value as Record<string, unknown>;
}

function targetOf(entry: unknown, spot: Spot): Target {
  const { name, at } = spot;
  const { topic, partition, replicas, log_dirs: logDirs = [] } = objectOf(entry, { ...spot, fields: PARTITION_FIELDS });
  // Names are printed: of a stranger's file they are no more than names.
  const isName = typeof topic === "string" && topicNameProblem(topic) === null;
  if (!isName) throw wrong(name, `${at}.topic must be a valid topic name`);
  if (!isId(partition)) throw wrong(name, `${at}.partition must be a non-negative integer`);
  const isList = Array.isArray(replicas) && replicas.length > 0 && replicas.every(isId);
  if (!isList) throw wrong(name, `${at}.replicas must be a list of broker ids`);
  if (new Set(replicas).size < replicas.length) throw wrong(name, `${at}.replicas lists a broker twice`);
  if (!Array.isArray(logDirs) || !logDirs.every((one) => LOG_DIRS.includes(one))) {
    throw wrong(name, `${at}.log_dirs must list only "any" or "${LOG_DIR}": a broker has one log directory`);
  }
  return { topic, partition, replicas };
}

const isId = (value: unknown): value is number =>
  Number.isInteger(value) && Number(value) >= 0 && Number(value) < 2 ** 31;

const wrong = (name: string, what: string): TidemarkError => new TidemarkError("BAD_INPUT", `${name}: ${what}`);
