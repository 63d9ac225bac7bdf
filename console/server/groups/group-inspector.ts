import { sumOf } from "#base/partial-sum.ts";
import { isTidemarkError } from "#base/errors.ts";
import { Semaphore } from "#base/semaphore.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { configsOf } from "../../../client/admin/config-requests.ts";
import { GroupAdmin, type GroupPositions, type GroupView } from "../../../client/admin/group-admin.ts";
import { ownerOf } from "../../../client/admin/hanging-transactions.ts";
import { lagAt, lagQueries } from "../../../client/admin/lag.ts";
import { TransactionAdmin } from "../../../client/admin/transaction-admin.ts";
import { byTopic, byTopicAndNumber, type TopicPartition, topicPartitionKey } from "../../../client/topic-partition.ts";
import type { GroupDetail, GroupPartition, GroupSummary, GroupType } from "../../api/groups.ts";
import { totalLag } from "../../api/lag-explanation.ts";
import { isProblemError, ProblemError } from "../../api/problem.ts";
import { needing } from "../authorization.ts";
import type { Viewer } from "../route.ts";
import { GroupProgress } from "./group-progress.ts";
import { lagCauseOf } from "./lag-cause.ts";
import { advanceScans, type PartitionScan, type ScanBudget } from "./next-record.ts";
import { allows, describeTopics, type PartitionLog, partitionLogs } from "./partition-logs.ts";

const PAGE_BUDGET: ScanBudget = { rounds: 16, bytes: 4 * 1024 * 1024 };
const ROW_BUDGET: ScanBudget = { rounds: 4, bytes: 512 * 1024 };
const ROWS_IN_FLIGHT = 4;
/** Of all groups together; each group counts as one more. The least recently viewed groups are forgotten. */
const PARTITIONS_REMEMBERED = 30_000;

interface Tracked {
  readonly progress: GroupProgress;
  /** Observations of one group must not interleave. */
  readonly lock: Semaphore;
  type: GroupType;
}

/** Describes groups with their lag for one viewer, and remembers their progress between requests. */
class GroupInspector {
  readonly groups: GroupAdmin;
  readonly #viewer: Viewer;
  readonly #tracked = new Map<string, Tracked>();
  readonly #rows = new Semaphore(ROWS_IN_FLIGHT);
  #hasOffsetsTopic = false;

  constructor(viewer: Viewer) {
    this.#viewer = viewer;
    this.groups = new GroupAdmin(viewer.admin);
  }

  close(): void {
    this.#tracked.clear();
  }

  /** After a reset or deletion, which is not progress of the consumers. */
  forget(id: string): void {
    this.#tracked.delete(id);
  }

  /** @throws ProblemError if the group does not exist, or the viewer may not describe it. */
  async find(id: string, type = this.#tracked.get(id)?.type): Promise<GroupView> {
    const acls = [{ operation: "DESCRIBE", resource: "group", name: id }] as const;
    const describe = async () => ((await this.#mayExist(id)) ? this.groups.describe(id, type) : null);
    const group = await needing(this.#viewer, acls, describe);
    if (group !== null) return group;
    throw new ProblemError({ kind: "not-found", message: "the group does not exist; it may have been deleted" });
  }

  /** FindCoordinator would create the offsets topic in a cluster that has never had a group. */
  async #mayExist(id: string): Promise<boolean> {
    // FindCoordinator may reject the empty id.
    if (id === "") return (await this.groups.list()).some((group) => group.id === "");
    if (this.#hasOffsetsTopic) return true;
    const { topics, denied } = await describeTopics(this.#viewer.admin, [OFFSETS_TOPIC]);
    const exists = topics.size > 0 || (denied.length > 0 && (await this.groups.list()).length > 0);
    if (exists) this.#hasOffsetsTopic = true;
    return exists;
  }

  async summaries(groups: readonly Pick<GroupDetail, "id" | "type">[], signal: AbortSignal): Promise<GroupSummary[]> {
    const summarize = async ({ id, type }: Pick<GroupDetail, "id" | "type">): Promise<GroupSummary[]> => {
      if (signal.aborted) return [];
      const found = await this.#inspect(id, { type, budget: ROW_BUDGET }).catch(nullIfExpected);
      if (found === null) return [];
      const { cause, memberCount, lagRecords, isLagPartial, lagMs } = found.detail;
      return [{ id, cause, memberCount, lagRecords, isLagPartial, lagMs }];
    };
    return (await Promise.all(groups.map((group) => this.#rows.pass(() => summarize(group))))).flat();
  }

  async describe(id: string): Promise<GroupDetail> {
    const found = await this.#inspect(id, { type: this.#tracked.get(id)?.type, budget: PAGE_BUDGET });
    const deadLetterTopic =
      found.detail.type === "share" ? await this.#deadLetterTopic(id).catch(nullIfExpected) : null;
    const detail = { ...found.detail, deadLetterTopic, uncommitted: await uncommittedOf(this.#viewer, found) };
    if (detail.cause !== "blocked") return detail;
    const log = found.logs.get(topicPartitionKey(detail.focus!.partition))!;
    return { ...detail, blocker: await this.#blockerOf(log).catch(nullIfExpected) };
  }

  async #deadLetterTopic(id: string): Promise<string | null> {
    const configs = await configsOf(this.#viewer.admin, { kind: "group", name: id });
    return configs.find(({ name }) => name === "errors.deadletterqueue.topic.name")?.value || null;
  }

  async #blockerOf(log: PartitionLog): Promise<GroupDetail["blocker"]> {
    const admin = new TransactionAdmin(this.#viewer.admin);
    const open = (await admin.openAt(log.leader, [log])).find(({ startOffset }) => Number(startOffset) === log.stable);
    if (open === undefined) return null;
    const known = await admin.listOpen();
    const owner = ownerOf(open, known);
    const found = known.find((one) => one === owner);
    return found === undefined ? null : { transactionalId: found.transactionalId, startMs: found.startMs };
  }

  async #inspect(id: string, { type, budget }: { type: GroupType | undefined; budget: ScanBudget }) {
    const group = await this.find(id, type);
    const { progress, lock } = this.#track(id, group.kind);
    return lock.pass(async () => {
      // Before the end offsets: a later commit would appear to be out of range.
      const positions = await this.groups.positions(id, group.kind);
      return inspect(this.#viewer, { id, group, ...positions, progress, budget });
    });
  }

  #track(id: string, type: GroupType): Tracked {
    const tracked = this.#tracked.get(id) ?? { progress: new GroupProgress(), lock: new Semaphore(1), type };
    tracked.type = type;
    this.#tracked.delete(id);
    let size = this.#tracked.values().reduce((sum, { progress }) => sum + progress.partitionCount + 1, 0);
    for (const [oldest, { progress }] of this.#tracked) {
      if (size <= PARTITIONS_REMEMBERED) break;
      size -= progress.partitionCount + 1;
      this.#tracked.delete(oldest);
    }
    this.#tracked.set(id, tracked);
    return tracked;
  }
}

const createInspector = (viewer: Viewer): GroupInspector => new GroupInspector(viewer);

export const inspectorOf = (viewer: Viewer): GroupInspector => viewer.instance(createInspector);

function nullIfExpected(error: unknown): null {
  if (isTidemarkError(error) || isProblemError(error)) return null;
  throw error;
}

interface Inspection extends GroupPositions {
  readonly id: string;
  readonly group: GroupView;
  readonly progress: GroupProgress;
  readonly budget: ScanBudget;
}

async function inspect({ admin }: Viewer, inspection: Inspection) {
  const { id, group, offsets, unknown, progress, budget } = inspection;
  const named = [...offsets, ...unknown, ...group.members.flatMap(({ partitions }) => partitions)];
  const { topics } = await describeTopics(admin, [...byTopic(named).keys()]);
  // A classic group's assignments may name topics that the viewer must not see.
  const visible = named.filter(({ topic, partition }) => topics.get(topic)?.leaders.has(partition));
  const places = [...new Map(visible.map((place) => [topicPartitionKey(place), place])).values()];
  const logs = await partitionLogs(admin, topics, lagQueries(places, offsets));
  const atMs = Date.now();
  const committed = new Map(offsets.map((one) => [topicPartitionKey(one), Number(one.offset)]));
  progress.observe({ atMs, committed, hasMembers: group.members.length > 0, isStable: group.state === "Stable" });
  const scans = new Map<string, PartitionScan>();
  for (const [key, log] of logs) if (committed.has(key)) scans.set(key, { ...log, scan: progress.scanOf(key, log) });
  const readable = [...scans.values()].filter(({ topic }) => topics.get(topic)!.mayRead);
  const greatestLagFirst = readable.sort((a, b) => b.end - b.scan.offset - (a.end - a.scan.offset));
  await advanceScans(admin, greatestLagFirst, budget);
  const partitions = partitionsOf(inspection, { places: places.sort(byTopicAndNumber), logs, scans });
  const { kind: type, state, protocolType, protocol: assignor, authorizedOperations } = group;
  const facts = { state, protocolType, memberCount: group.members.length, partitions };
  const detail: Omit<GroupDetail, "uncommitted" | "deadLetterTopic"> = {
    ...facts,
    ...lagCauseOf({ ...facts, hasStandaloneConsumers: progress.hasStandaloneConsumers }),
    ...totalsOf(partitions, atMs),
    id,
    atMs,
    type,
    assignor,
    members: group.members.map(({ partitions: _, ...member }) => member),
    blocker: null,
    unreadableTopic:
      partitions.find(({ topic, lagRecords }) => lagRecords && !topics.get(topic)!.mayRead)?.topic ?? null,
    mayReset: allows(authorizedOperations, "READ"),
    mayDelete: allows(authorizedOperations, "DELETE"),
  };
  return { detail, logs, topics, positioned: new Set([...offsets, ...unknown].map(topicPartitionKey)) };
}

/** Includes the partitions that no member owns, which the group's lag and its list of partitions omit. */
async function uncommittedOf(
  { admin }: Viewer,
  { topics, positioned }: Awaited<ReturnType<typeof inspect>>,
): Promise<GroupDetail["uncommitted"]> {
  const places = [...topics]
    .flatMap(([topic, { leaders }]) => [...leaders.keys()].map((partition) => ({ topic, partition })))
    .filter((place) => !positioned.has(topicPartitionKey(place)));
  const logs = await partitionLogs(admin, topics, lagQueries(places, []));
  const counts = places
    .map((place) => logs.get(topicPartitionKey(place)))
    .map((log) => (log ? log.end - log.start : null));
  return { partitionCount: places.length, records: sumOf(counts) };
}

interface Logs {
  readonly places: readonly TopicPartition[];
  readonly logs: ReadonlyMap<string, PartitionLog>;
  readonly scans: ReadonlyMap<string, PartitionScan>;
}

function partitionsOf(inspection: Inspection, { places, logs, scans }: Logs): GroupPartition[] {
  const { group, offsets, progress } = inspection;
  const unknown = new Set(inspection.unknown.map(topicPartitionKey));
  const committedOffsets = new Map(offsets.map((one) => [topicPartitionKey(one), one]));
  const assignments = group.members.flatMap(({ partitions }, member) => partitions.map((place) => ({ place, member })));
  const owners = Map.groupBy(assignments, ({ place }) => topicPartitionKey(place));
  return places.map(({ topic, partition }): GroupPartition => {
    const key = topicPartitionKey({ topic, partition });
    const [committed, log, scan] = [committedOffsets.get(key), logs.get(key), scans.get(key)?.scan];
    const members = owners.get(key)?.map(({ member }) => member) ?? [];
    const [start, end] = log === undefined ? [null, null] : [String(log.start), String(log.end)];
    const known = { topic, partition, members, start, end, committed: committed?.offset.toString() ?? null };
    if (committed === undefined || log === undefined || scan === undefined) {
      const condition = log === undefined || unknown.has(key) ? "unavailable" : "uncommitted";
      const state = unknown.has(key) && { isOffsetUnknown: true as const };
      return { ...known, ...state, condition, lagRecords: null, next: null, wait: null };
    }
    const assessed = progress.assess(key, {
      log,
      scan,
      isAssigned: members.length > 0,
      isShared: group.kind === "share",
    });
    // Apache Kafka does not report where the records end, but the scan may have found that none is left.
    const lagRecords = assessed.condition === "markers-only" ? 0 : lagAt(committed, log);
    if (lagRecords === 0 && (assessed.condition === "lagging" || assessed.condition === "stuck")) {
      return { ...known, condition: "caught-up", lagRecords, next: null, wait: null };
    }
    const next = scan.isFound ? { offset: String(scan.offset), timestampMs: scan.timestampMs } : null;
    return { ...known, ...assessed, lagRecords, next };
  });
}

function totalsOf(
  partitions: readonly GroupPartition[],
  atMs: number,
): Pick<GroupDetail, "lagRecords" | "isLagPartial" | "lagMs"> {
  let lagMs: number | null = null;
  for (const { next, lagRecords } of partitions) {
    const timestampMs = next?.timestampMs ?? null;
    if (timestampMs !== null && lagRecords !== 0) lagMs = Math.max(lagMs ?? 0, atMs - timestampMs);
  }
  const lag = totalLag(partitions);
  return { ...lag, lagMs: lag.lagRecords === 0 ? 0 : lagMs };
}
