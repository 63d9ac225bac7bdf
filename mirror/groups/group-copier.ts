import { TidemarkError } from "#base/errors.ts";
import { affects, isAcceptedBy, type MirrorIssue } from "#contract/mirror-report.ts";
import type { MirroredTopic } from "../../client/admin/mirror-status.ts";
import { reasonOf } from "../../client/errors.ts";
import { byTopic } from "../../client/topic-partition.ts";
import type { MirrorContext } from "../context.ts";
import { type ComparedGroups, compareGroups } from "./compare.ts";
import { Coordinators, isTransient } from "./coordinators.ts";
import { activeIssue, asExpected, rejectedIssue } from "./group-issues.ts";
import type { GroupClusters } from "./logs.ts";
import type { GroupPlan } from "./offset-plan.ts";
import { type GroupCommit, markedCommits } from "./offset-requests.ts";

type CopierContext = GroupClusters & { readonly report: Pick<MirrorContext["report"], "replace"> };

/** A client or another mirror process has changed the group since it was read. The next round sees how. */
const OVERTAKEN = ["INVALID_UPDATE_VERSION", "NON_EMPTY_GROUP", "UNKNOWN_MEMBER_ID"];

/** Whether the topic's high watermarks omit no offset and lower none, as the last copy before a promotion requires. */
export const hasFinalEnds = ({ partitions, partitionCount }: MirroredTopic): boolean =>
  partitions.length === partitionCount && partitions.every(({ highWatermark, logEnd }) => highWatermark === logEnd);

/** Whether the last copy of `closing` must wait for a group that cannot be read or written at the moment. */
export const waitsForGroup = (name: string, closing: readonly MirroredTopic[], accepted: readonly string[]): boolean =>
  closing.some(({ mirror }) => !isAcceptedBy([...accepted, ...(mirror?.accepted ?? [])], { kind: "group", name }));

/** The issues of promoted topics stay in the report, but must not block the promotion of other topics. */
function reportedIssues({ issues, plans, topics }: ComparedGroups): MirrorIssue[] {
  const mirrored = new Set(topics.flatMap(({ name, mirror }) => (mirror === null ? [] : name)));
  const mayBlock = (issue: MirrorIssue): boolean => mirrored.size > 0 && affects(issue, (name) => mirrored.has(name));
  const active = plans
    .filter(({ hasSourceMembers }) => hasSourceMembers)
    .flatMap(({ id, offsets }) => Array.from(byTopic(offsets).keys(), (topic) => activeIssue(id, topic)));
  // A group whose topics are all promoted counts as moved, even while it runs in the source.
  const copiedIds = new Set(
    plans.flatMap(({ id, offsets }) => (offsets.some((one) => mirrored.has(one.topic)) ? id : [])),
  );
  const relevant = issues.filter(({ name, reason }) => reason !== "GroupMoved" || copiedIds.has(name));
  return [...relevant.map((issue) => (mayBlock(issue) ? issue : asExpected(issue))), ...active.map(asExpected)];
}

/** Copies the committed offsets of consumer groups, and the start offsets of share groups. */
export class GroupCopier {
  readonly #context: CopierContext;

  constructor(context: CopierContext) {
    this.#context = context;
  }

  /**
   * Copies what it can, and reports the other groups. Calls must not overlap.
   * @param closing  The topics for which this copy is the last. The call rejects if a retry could copy more for them.
   */
  async copy(closing: ReadonlySet<string> = new Set()): Promise<void> {
    if ((await this.#round(closing)) === null || closing.size === 0) return;
    const obstacle = await this.#round(closing);
    if (obstacle !== null) throw new TidemarkError("PEER_UNREACHABLE", obstacle);
  }

  /** Returns why the copy of `closing` is incomplete, or null. */
  async #round(closing: ReadonlySet<string>): Promise<string | null> {
    const { report, settings } = this.#context;
    const compared = await compareGroups(this.#context, { stableTopics: closing, includesPromoted: true });
    const { plans, transientIssues, topics } = compared;
    const failures = await this.#commit(plans.filter(({ writes }) => writes.length > 0));
    const isOvertaken = (error: Error): boolean => OVERTAKEN.includes(reasonOf(error));
    const rejections = [...failures].flatMap(([id, error]) => (isOvertaken(error) ? [] : rejectedIssue(id, error)));
    report.replace("groups", [...reportedIssues(compared), ...rejections]);

    if (settings.groups.length === 0) return null;
    const ready = new Set(topics.filter(hasFinalEnds).map(({ name }) => name));
    const unready = [...closing].find((name) => !ready.has(name));
    if (unready !== undefined) return `the end offsets of topic ${unready} are unknown; check its leaders`;
    const last = topics.filter(({ name }) => closing.has(name));
    const waitsFor = (id: string): boolean => waitsForGroup(id, last, settings.accepted ?? []);
    const transient = transientIssues.find(({ name }) => waitsFor(name));
    if (transient !== undefined) return `group ${transient.name}: ${transient.message}`;
    const unfinished = plans.find(({ id, writes }) => {
      const failure = failures.get(id);
      const mayRetry = failure !== undefined && (isOvertaken(failure) || (isTransient(failure) && waitsFor(id)));
      return mayRetry && writes.some(({ topic }) => closing.has(topic));
    });
    return unfinished === undefined ? null : `the last offsets of group ${unfinished.id} are not copied yet`;
  }

  /** Returns the failures by group. */
  async #commit(plans: readonly GroupPlan[]): Promise<Map<string, Error>> {
    const commits = new Map<string, GroupCommit>(
      plans.map(({ id, kind, writes }) => [id, { isShareGroup: kind === "share", offsets: writes }]),
    );
    const results = await new Coordinators(this.#context.target).ask([...commits.keys()], markedCommits(commits));
    return new Map(results.entries().flatMap(([id, result]) => (Error.isError(result) ? [[id, result] as const] : [])));
  }
}
