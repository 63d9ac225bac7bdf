import { randomBytes } from "node:crypto";
import { TidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import { AdminClient } from "../../client/admin/admin-client.ts";
import { requestDeletion, requestTopic } from "../../client/admin/topic-requests.ts";
import { brokerAccess, type ClientOptions } from "../client/broker-access.ts";
import { durationText } from "../terminal/durations.ts";
import { exitExplained, FAILED, INTERRUPTED, lineFor, warn } from "../terminal/exit.ts";
import { onSignals, STOP_SIGNALS } from "../terminal/signals.ts";
import { assignments } from "../terminal/key-values.ts";
import { jsonText, type Output } from "../terminal/table.ts";
import { bytesText } from "../terminal/units.ts";
import { type LoadTest, measure } from "./measure.ts";
import { IN_FLIGHT_BYTES_MAX, type LoadPlan } from "./paced-load.ts";
import { reportLines } from "./report.ts";

interface PerfOptions extends ClientOptions {
  readonly rate: number;
  readonly recordSize: number;
  readonly partitions: number;
  /** In milliseconds. */
  readonly duration: number;
  readonly consumers: number;
  readonly replicationFactor?: number;
  readonly config: readonly string[];
  readonly output: Output;
}

/** A short retention bounds the disk usage of a long test, and empties the topic of a command that was killed. */
const TOPIC_CONFIGS = { "cleanup.policy": "delete", "retention.ms": "600000" };

function planOf({ rate, recordSize, partitions, duration, consumers }: PerfOptions): LoadPlan {
  if (recordSize * partitions > IN_FLIGHT_BYTES_MAX) {
    const limit = bytesText(IN_FLIGHT_BYTES_MAX);
    throw new TidemarkError("BAD_INPUT", `--record-size times --partitions must be at most ${limit}`);
  }
  return { rate, recordSizeBytes: recordSize, partitions, durationMs: duration, consumers };
}

/** `tidemark perf`. Exits the process. */
export async function perf(options: PerfOptions): Promise<never> {
  const plan = planOf(options);
  const configs = { ...TOPIC_CONFIGS, ...assignments(options.config) };
  const access = await brokerAccess(options);
  const admin = new AdminClient(access);
  const topic = `tidemark-perf-${randomBytes(8).toString("hex")}`;
  const abort = new AbortController();
  const test = { access, admin, topic, plan, abort };
  // This fails without the permission to delete the topic, before there is a topic to leave behind.
  await requestDeletion(admin, topic, { ifExists: true });
  abortOnSignals(test);
  try {
    const { partitions, replicationFactor = null } = options;
    await requestTopic(admin, { name: topic, partitions, replicationFactor, configs });
    await measureAndPrint(test, options.output);
  } catch (error) {
    abort.abort(error);
  }
  const outcome: unknown = abort.signal.reason;
  // Also after a failed creation, whose response may have been lost.
  const isDeleted = await deleteTopic(test);
  if (outcome !== undefined && outcome !== INTERRUPTED) return exitExplained(outcome);
  if (!isDeleted) process.exit(FAILED);
  process.exit(outcome === INTERRUPTED ? INTERRUPTED : 0);
}

async function measureAndPrint(test: LoadTest, output: Output): Promise<void> {
  const { rate, recordSizeBytes, durationMs } = test.plan;
  const size = bytesText((rate * recordSizeBytes * durationMs) / 1000);
  warn(`writing ${size} in ${durationText(durationMs)} to the temporary topic ${test.topic} at ${test.access.name}`);
  const report = await measure(test);
  if (report === null) return;
  process.stdout.write(`${output === "json" ? jsonText(report) : reportLines(report).join("\n")}\n`);
}

const deletionAdvice = (topic: string): string => `run \`${shellCommand(["topics", "delete"], [topic])}\``;

async function deleteTopic({ admin, topic }: LoadTest): Promise<boolean> {
  try {
    if (await requestDeletion(admin, topic, { ifExists: true })) warn(`deleted topic ${topic}`);
    return true;
  } catch (error) {
    warn(`cannot delete the temporary topic (${lineFor(error)}); ${deletionAdvice(topic)}`);
    return false;
  }
}

/** The first signal ends the load. A later ctrl-C also abandons the deletion, in case the cluster does not respond. */
function abortOnSignals({ abort, topic }: LoadTest): void {
  // A closed terminal or pipe must not prevent the deletion.
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => {});
  onSignals([...STOP_SIGNALS, "SIGHUP"], {
    onFirst: () => abort.abort(INTERRUPTED),
    onAgain(signal) {
      if (signal !== "SIGINT") return;
      warn(`the temporary topic may still exist; ${deletionAdvice(topic)}`);
      process.exit(INTERRUPTED);
    },
  });
}
