import { TidemarkError } from "#base/errors.ts";
import type { BrokerShare, MovePreview } from "#contract/move-preview.ts";
import { UNSET_THROTTLE_COMMAND } from "#contract/throttles.ts";
import { noSuchTopic } from "../../client/admin/admin-client.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { ifAvailable } from "../client/misspellings.ts";
import { byTopicAndNumber, type TopicPartition, topicPartitionKey } from "../../client/topic-partition.ts";
import { readText, writeNewText } from "../local/files.ts";
import { endWithReader, FAILED, warn, withCompleteAdvice } from "../terminal/exit.ts";
import { idCell, type Output, print, table } from "../terminal/table.ts";
import { bytesText } from "../terminal/units.ts";
import type { Assigned, Candidate, Outcome, ReassignAdmin } from "../../client/admin/reassign-admin.ts";
import { readReassignments, reassignmentJson, type Target } from "./file.ts";
import { copyBytesOf, plan, unplaceable, without } from "./plan.ts";
import { rateText } from "./throttle-report.ts";
import { withReassignAdmin } from "./with-reassign-admin.ts";

export interface ReassignOptions extends ClientOptions {
  readonly output: Output;
}

interface PlanOptions extends ReassignOptions {
  readonly topic: readonly string[];
  readonly brokers?: readonly number[];
  readonly removeBroker: readonly number[];
  readonly file?: string;
}

/** One partition on the command line instead of a file. */
interface OnePartition {
  readonly topic?: string;
  readonly partition?: number;
}

interface StartOptions extends ReassignOptions, OnePartition {
  readonly replicas?: readonly number[];
  readonly throttle?: number;
}

interface CancelOptions extends ReassignOptions, OnePartition {
  readonly all?: boolean;
}

const NO_MOVES = [["no partition needs to move"]];
const NO_MOVES_AMONG_LIVE = [["no partition needs to move among the brokers that are up"]];

const bad = (message: string): TidemarkError => new TidemarkError("BAD_INPUT", message);

/** `tidemark reassign plan`: what would move so that all is even; changes nothing. */
export async function planMoves(options: PlanOptions): Promise<void> {
  endWithReader();
  const preview = await withReassignAdmin(options, (admin) => previewOf(admin, options));
  const { brokers, down } = preview;
  const moves = preview.moves.toSorted(byTopicAndNumber);
  const targets = moves.map(({ topic, partition, to: replicas }) => ({ topic, partition, replicas }));
  if (options.file !== undefined) writeNewText(options.file, `${JSON.stringify(reassignmentJson(targets), null, 2)}\n`);
  printMoves(options.output, { moves, brokers, down }, { ...reassignmentJson(targets), moves, brokers });
  if (down.length === 0) return;
  warn(
    `the plan omits the brokers that are down (${down.join(", ")}): they keep their replicas and get no new ones; ` +
      "plan again when they are up, or move their replicas with --remove-broker",
  );
}

interface Preview extends Pick<MovePreview, "moves" | "brokers"> {
  /** The brokers that the plan would have balanced too, if they were up. */
  readonly down: readonly number[];
}

/** Only the controller knows nodes, traffic and excluded topics, so its plan takes precedence. */
async function previewOf(admin: ReassignAdmin, options: PlanOptions): Promise<Preview> {
  const { candidates, partitions } = await admin.layout();
  const topics = options.topic.length === 0 ? null : options.topic;
  const wanted = topics === null ? partitions : ofTopics(partitions, topics);
  const input = {
    partitions: wanted,
    others: without(partitions, wanted),
    ...placesOf(candidates, partitions, options),
  };
  const stuck = unplaceable(input);
  if (stuck !== undefined) {
    throw bad(`${nameOf(stuck)} has ${stuck.replicas.length} replicas, more than the number of available brokers`);
  }
  const preview = await admin.preview({
    topics,
    brokers: options.brokers ?? null,
    removedBrokers: options.removeBroker,
  });
  const { moves, brokers } = preview ?? { moves: plan(input), brokers: [] };
  // Only the controller knows a broker that is down and has no replicas.
  const known = new Set([...input.kept.map(({ id }) => id), ...brokers.map(({ broker }) => broker)]);
  const isDown = (id: number): boolean => !candidates.some((one) => one.id === id);
  const isSelected = (id: number): boolean => options.brokers === undefined && !options.removeBroker.includes(id);
  return { moves, brokers, down: [...known].filter((id) => isDown(id) && isSelected(id)).sort((a, b) => a - b) };
}

function ofTopics(partitions: readonly Assigned[], topics: readonly string[]): Assigned[] {
  const missing = topics.find((topic) => !partitions.some((one) => one.topic === topic));
  if (missing !== undefined) throw noSuchTopic(missing);
  return partitions.filter(({ topic }) => topics.includes(topic));
}

/** Where replicas may go, and which brokers only keep what they have. */
function placesOf(up: readonly Candidate[], all: readonly Assigned[], options: PlanOptions) {
  const { brokers: named = null, removeBroker: removed } = options;
  const ids = up.map(({ id }) => id);
  const holders = [...new Set(all.flatMap(({ replicas }) => replicas))].sort((a, b) => a - b);
  const missing = (named ?? []).find((id) => !ids.includes(id));
  if (missing !== undefined) throw bad(`--brokers: broker ${missing} is not up; live brokers: ${ids.join(",")}`);
  const unknown = removed.find((id) => !ids.includes(id) && !holders.includes(id));
  if (unknown !== undefined) throw bad(`--remove-broker: broker ${unknown} does not exist; brokers: ${ids.join(",")}`);
  const candidates = up.filter(({ id }) => (named?.includes(id) ?? true) && !removed.includes(id));
  if (candidates.length === 0) throw bad("no broker is left to put replicas on");
  // If the user lists brokers, no other broker keeps a replica.
  const away = named === null ? holders.filter((id) => !ids.includes(id) && !removed.includes(id)) : [];
  return { candidates, kept: away.map((id) => ({ id, rack: null })) };
}

const nameOf = ({ topic, partition }: TopicPartition): string => `${topic}-${partition}`;
const sizeCell = (bytes: number | null): string => (bytes === null ? "unknown" : bytesText(bytes));

function brokerRow({ broker, before, after }: Preview["brokers"][number]): string[] {
  const change = (figure: keyof BrokerShare, text: (value: number) => string): string => {
    const [from, to] = [before[figure], after[figure]].map((value) => (value === null ? "unknown" : text(value)));
    return from === to ? `${from}` : `${from} -> ${to}`;
  };
  const traffic = change("bytesPerSecond", (value) => `${bytesText(value)}/s`);
  return [`${broker}`, change("replicas", String), change("leaders", String), change("sizeBytes", bytesText), traffic];
}

function printMoves(output: Output, { moves, brokers, down }: Preview, json: unknown): void {
  const rows = moves.map(({ topic, partition, from, to, copyBytes }) => [
    topic,
    `${partition}`,
    idCell(from),
    idCell(to),
    copyBytes === 0 ? "-" : sizeCell(copyBytes),
  ]);
  if (output === "json") return print(output, { json, rows });
  if (moves.length === 0) return print(output, { json, rows: down.length === 0 ? NO_MOVES : NO_MOVES_AMONG_LIVE });
  print(output, { json, rows: [["TOPIC", "PARTITION", "FROM", "TO", "COPIES"], ...rows] });
  if (brokers.length > 0) {
    const lines = table([["BROKER", "REPLICAS", "LEADERS", "SIZE", "TRAFFIC"], ...brokers.map(brokerRow)]);
    process.stdout.write(`\n${lines.join("\n")}\n\n`);
  }
  const count = moves.length === 1 ? "1 partition changes" : `${moves.length} partitions change`;
  process.stdout.write(`${count}, ${sizeCell(copyBytesOf(moves))} to copy\n`);
}

/** `tidemark reassign start`: partitions go to other brokers, as a file or the command line says. */
export async function startMoves(file: string | undefined, options: StartOptions): Promise<void> {
  endWithReader();
  const targets = targetsOf(file, options);
  if (targets.length === 0) return print(options.output, { json: [], rows: NO_MOVES });
  await withReassignAdmin(options, async (admin) => {
    let throttleBytesPerSecond = options.throttle;
    if (throttleBytesPerSecond !== undefined && !(await admin.canThrottleMoves())) {
      await throttleBrokers(admin, throttleBytesPerSecond);
      throttleBytesPerSecond = undefined;
    }
    const reduction = file === undefined ? await reductionBy(admin, targets[0]!) : null;
    const outcomes = await admin.alter(targets, { throttleBytesPerSecond });
    report(options.output, outcomes, "is being reassigned");
    if (reduction !== null && outcomes[0]?.refusal === null) warn(`warning: ${reduction}`);
    if (throttleBytesPerSecond === undefined || outcomes.every(({ refusal }) => refusal !== null)) return;
    const rate = rateText(throttleBytesPerSecond);
    say(`these moves are throttled to ${rate} until they end or you run \`${UNSET_THROTTLE_COMMAND}\``);
  });
}

const say = (line: string): void => void process.stderr.write(`${withCompleteAdvice(line)}\n`);

/** `--replicas 3` looks like a count, but leaves a single replica on broker 3. Null if the count does not fall. */
async function reductionBy(admin: ReassignAdmin, target: Target): Promise<string | null> {
  const before = (await ifAvailable(admin.originalReplicas(target))) ?? [];
  if (target.replicas.length >= before.length) return null;
  const effect = `the replication factor of ${nameOf(target)} falls from ${before.length} to ${target.replicas.length}`;
  return `${effect}; --replicas lists broker ids, and --replicas ${before.join(",")} restores it`;
}

/** For clusters that cannot throttle single moves. It reports the key at once, because the key outlives the moves. */
async function throttleBrokers(admin: ReassignAdmin, bytesPerSecond: number): Promise<void> {
  await admin.throttleBrokers(bytesPerSecond);
  say(
    `replication is throttled to ${rateText(bytesPerSecond)} until you run \`${UNSET_THROTTLE_COMMAND}\`; ` +
      "this includes recovering replicas, because the cluster's version cannot throttle single moves",
  );
}

function targetsOf(file: string | undefined, { topic, partition, replicas }: StartOptions): Target[] {
  const isGiven = [topic, partition, replicas].filter((one) => one !== undefined).length;
  if ((file === undefined) === (isGiven === 0)) throw bad(`specify either a file, or ${START_FORM}`);
  if (file !== undefined) return readTargets(file);
  if (topic === undefined || partition === undefined || replicas === undefined) throw bad(`specify ${START_FORM}`);
  return [{ topic, partition, replicas }];
}

const START_FORM = "--topic, --partition and --replicas";

function readTargets(file: string): Target[] {
  const text = readText(file);
  if (text === null) throw bad(`${file}: no such file`);
  return readReassignments(text, file);
}

/** `tidemark reassign cancel`: partitions go back to the replicas that they had. */
export async function cancelMoves(file: string | undefined, options: CancelOptions): Promise<void> {
  endWithReader();
  const isChosen = chosenBy(file, options);
  await withReassignAdmin(options, async (admin) => {
    const moving = (await admin.inProgress()).filter(isChosen);
    if (moving.length === 0) throw new TidemarkError("REFUSED", "no matching reassignment is in progress");
    const outcomes = await admin.alter(moving.map((one) => ({ ...one, replicas: null })));
    report(options.output, outcomes, "reverts to its previous replicas");
    const cancelled = new Set(outcomes.filter(({ refusal }) => refusal === null).map(topicPartitionKey));
    for (const move of await admin.inProgress()) {
      if (!cancelled.has(topicPartitionKey(move)) || move.adding.length > 0) continue;
      warn(`${nameOf(move)} keeps its replica on broker ${move.removing.join(", ")} until the partition can spare it`);
    }
  });
}

function chosenBy(
  file: string | undefined,
  { topic, partition, all }: CancelOptions,
): (place: TopicPartition) => boolean {
  const isGiven = [file, topic, all].filter((one) => one !== undefined).length;
  if (isGiven !== 1) throw bad("specify exactly one of a file, --topic and --all");
  if (partition !== undefined && topic === undefined) throw bad("--partition requires --topic");
  if (all === true) return () => true;
  if (file === undefined) {
    return (place) => place.topic === topic && (partition === undefined || place.partition === partition);
  }
  const keys = new Set(readTargets(file).map(topicPartitionKey));
  return (place) => keys.has(topicPartitionKey(place));
}

/** `tidemark reassign elect`: elects preferred leaders, or with `--unclean` ends the wait of offline partitions. */
export async function electLeaders(
  options: ReassignOptions & OnePartition & { readonly unclean?: boolean },
): Promise<void> {
  endWithReader();
  const { topic, partition } = options;
  if (partition !== undefined && topic === undefined) throw bad("--partition requires --topic");
  await withReassignAdmin(options, async (admin) => {
    const isUnclean = options.unclean === true;
    const places = topic === undefined ? null : await placesAt(admin, topic, partition);
    const outcomes = await admin.elect(places, { isUnclean });
    const state = isUnclean ? "has a leader" : "is led by its preferred leader";
    if (outcomes.length > 0 || options.output === "json") return report(options.output, outcomes, state);
    process.stdout.write(`every partition ${state}\n`);
  });
}

async function placesAt(admin: ReassignAdmin, topic: string, partition: number | undefined): Promise<TopicPartition[]> {
  const count = await admin.partitionCount(topic);
  const all = Array.from({ length: count }, (_, index) => ({ topic, partition: index }));
  const places = all.filter((one) => partition === undefined || one.partition === partition);
  if (places.length === 0) throw bad(`topic ${topic} has partitions 0 to ${count - 1}, not ${partition}`);
  return places;
}

/** What became of each partition: those taken to standard output, those refused to standard error, with exit code 1. */
function report(output: Output, outcomes: readonly Outcome[], what: string): void {
  const taken = outcomes.filter(({ refusal }) => refusal === null);
  const refused = outcomes.filter(({ refusal }) => refusal !== null);
  const rows = taken.map((one) => [`${nameOf(one)} ${what}`]);
  if (output === "json" || rows.length > 0) print(output, { json: outcomes, rows });
  for (const one of refused) warn(`${nameOf(one)}: ${one.refusal}`);
  if (refused.length > 0) process.exitCode = FAILED;
}
