import { nodeClock } from "#adapters/node-clock.ts";
import { sleep } from "#base/clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { printable } from "#base/printable.ts";
import { SCHEMAS_TOPIC } from "#contract/internal-topics.ts";
import { withGapIssues } from "#contract/mirror-gaps.ts";
import {
  ACCEPTED,
  affects,
  blockersOf,
  type CombinedReport,
  type IssueList,
  issueKey,
  issueText,
  type MirrorIssue,
} from "#contract/mirror-report.ts";
import { shownFailure } from "#contract/mirror.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { mirrorReport } from "../../client/admin/mirror-reports.ts";
import { advanceMirrors, annotateMirrors } from "../../client/admin/mirror-requests.ts";
import type { MirroredTopic } from "../../client/admin/mirror-status.ts";
import { throwIfError } from "../../client/errors.ts";
import { RegistryApi } from "../../client/schemas/registry/registry-api.ts";
import { RegistrySession } from "../../client/schemas/registry/registry-session.ts";
import { closeAndPromote } from "../../mirror/closing.ts";
import { QUIET_MS } from "../../mirror/drain-state.ts";
import { targetStatus } from "../../mirror/metadata/clusters.ts";
import { endImportMode } from "../../mirror/metadata/subjects.ts";
import { type ClientOptions, configIn } from "../client/broker-access.ts";
import { registryAccess } from "../client/registry-access.ts";
import { directAccess, endpointOf } from "../client/registry-endpoints.ts";
import { registrySettingsOf } from "../client/registry-options.ts";
import { withAdmin } from "../client/with-admin.ts";
import { isConfirmed } from "../client/confirmation.ts";
import { FAILED, warn, withCompleteAdvice } from "../terminal/exit.ts";
import { StatusLine } from "../terminal/progress-line.ts";
import { type Output, print } from "../terminal/table.ts";
import { counted } from "../terminal/units.ts";
import { groupWarningLines, issueLines, knownIssueLines, openCountOf } from "./issue-lines.ts";
import { checkPromotion, remedyFor } from "./promote-check.ts";
import { type Loss, lossOf, lossText, sourceEndOf, type Wait, waitOf } from "./promote-progress.ts";

interface PromoteOptions extends ClientOptions {
  readonly all?: boolean;
  readonly accept?: readonly string[];
  readonly force?: boolean;
  readonly yes?: boolean;
  readonly toRegistry?: string;
  readonly output: Output;
}

interface Result extends Partial<Loss> {
  readonly topic: string;
  /** Null if the topic is promoted. */
  problem: string | null;
  abortedTransactions?: number;
}

const POLL_MS = 250;
/** No step of an ordinary promotion lasts for this many polls, so only unusual waits get a line that stays. */
const EXPLAIN_AFTER_POLLS = (2 * QUIET_MS) / POLL_MS;
const BLOCKED_POLLS_MAX = 3 * EXPLAIN_AFTER_POLLS;
const CLOSING_BUDGET_MS = 30_000;

const namesOf = (topics: readonly MirroredTopic[]): string[] => topics.map(({ name }) => name);

/** `tidemark mirror promote`. */
export async function promote(names: readonly string[], options: PromoteOptions): Promise<void> {
  const { all = false, force = false, accept = [], toRegistry, output } = options;
  if (all === names.length > 0) throw new TidemarkError("BAD_INPUT", "name the topics to promote, or use --all");
  if (toRegistry !== undefined && !force) throw new TidemarkError("BAD_INPUT", "--to-registry requires --force");
  const flags = { url: "--to-registry", authFile: "--command-config", caFile: "--command-config" };
  const url = registrySettingsOf({ url: toRegistry }, flags)?.url ?? null;
  await withAdmin(options, async (target) => {
    const asked = all ? null : names;
    if (!force && !(await passesCheck(target, asked, options))) return;
    // The check may have found, and mirrored, a new topic.
    const topics = await selected(target, asked);
    const mirrored = topics.filter(({ mirror }) => mirror !== null);
    if (!force) for (const topic of mirrored) expectPlannable(topic);
    if (force) for (const topic of mirrored) warn(`${topic.name}: ${lossText(lossOf(topic))}`);
    const known = await knownIssues(target, mirrored);
    if (openCountOf(known) > 0 || (force && mirrored.length > 0))
      warnLines(knownIssueLines(known, force ? "other issue" : "issue"));
    warnLines(groupWarningLines(known.issues));
    const question = `Promote ${counted(mirrored.length, "topic")}? A promoted topic is never mirrored again.`;
    if (mirrored.length > 0 && !(await isConfirmed(question, options, target))) {
      throw new TidemarkError("REFUSED", "nothing was promoted");
    }
    if (accept.length > 0) await storeAccepted(target, mirrored, accept);
    const results = mirrored.length === 0 ? [] : await (force ? forced(target, mirrored) : planned(target, mirrored));
    const byName = new Map(results.map((result) => [result.topic, result]));
    const ordered = topics.map(({ name }) => byName.get(name) ?? { topic: name, problem: null });
    show(ordered, force ? known : await withLateIssues(target, mirrored, known), output);
    const promoted = ordered.flatMap(({ topic, problem }) => (problem === null ? [topic] : []));
    if (force) await releaseSchemas(target, promoted, { ...options, url });
  });
}

function warnLines([heading, ...lines]: readonly string[]): void {
  if (heading !== undefined) warn(heading);
  for (const line of lines) process.stderr.write(`${printable(withCompleteAdvice(line))}\n`);
}

/** Prints the rejection if topics, schemas or group offsets are missing. */
async function passesCheck(
  target: AdminClient,
  names: readonly string[] | null,
  { accept = [], output }: PromoteOptions,
): Promise<boolean> {
  const topics = await selected(target, names);
  for (const topic of topics) if (topic.mirror !== null) expectPlannable(topic);
  // The mirror checks a draining topic before it closes the topic.
  const copying = topics.filter(({ mirror }) => mirror?.state === "copying");
  if (copying.length === 0 && names !== null) return true;
  let blockers: IssueList;
  if (copying.length === 0) {
    // The source may be shut down by now, but `--all` must not succeed while a selected topic is known to be missing.
    const promoted = new Set(namesOf(topics.filter(({ mirror }) => mirror === null)));
    const missing = (await mirrorReport(target)).issues.filter(
      ({ kind, name, isAccepted }) => kind === "topic" && !isAccepted && !promoted.has(name),
    );
    const accepted = [...accept, ...topics.flatMap(({ mirror }) => mirror?.accepted ?? [])];
    blockers = { issues: blockersOf(missing, { includes: () => true, accepted }), omittedCount: 0 };
  } else {
    warn(`checking for missing topics, schemas and group offsets before promoting ${counted(copying.length, "topic")}`);
    blockers = await checkPromotion(target, { topics: names && namesOf(copying), accepted: accept });
  }
  if (openCountOf(blockers) === 0) return true;
  const problem = `the check found ${counted(openCountOf(blockers), "issue")}`;
  const results = topics.map(({ name, mirror }) => ({ topic: name, problem: mirror && problem }));
  if (output === "json") print(output, { json: jsonOf(results, blockers), rows: [] });
  warnLines([`nothing was promoted: ${problem}:`, ...issueLines(blockers), remedyFor(blockers.issues)]);
  process.exitCode = FAILED;
  return false;
}

/** The issues that affect `topics`, and every selected topic that is not copied. */
async function knownIssues(target: AdminClient, topics: readonly MirroredTopic[]): Promise<CombinedReport> {
  const [report, names] = [withGapIssues(await mirrorReport(target), topics), new Set(namesOf(topics))];
  const issues = report.issues.filter((issue) => issue.kind === "topic" || affects(issue, (name) => names.has(name)));
  return { ...report, issues };
}

/** Prints what the mirror has skipped during the promotion, and adds it to `known`. */
async function withLateIssues(
  target: AdminClient,
  topics: readonly MirroredTopic[],
  known: IssueList,
): Promise<IssueList> {
  const keys = new Set(known.issues.map(issueKey));
  const issues = (await knownIssues(target, topics)).issues.filter((issue) => !keys.has(issueKey(issue)));
  const lines = issueLines({ issues, omittedCount: 0 });
  if (lines.length > 0) warnLines(["new issues since the check:", ...lines]);
  warnLines(groupWarningLines(issues));
  return { ...known, issues: [...known.issues, ...issues] };
}

/** The rows store the accepted issues, because the mirror process checks again after its last copy. */
async function storeAccepted(
  target: AdminClient,
  topics: readonly MirroredTopic[],
  ids: readonly string[],
): Promise<void> {
  const annotations = topics.map(({ topicId, mirror }) => ({
    topicId,
    accepted: [...new Set([...ids, ...(mirror?.accepted ?? [])])].slice(0, ACCEPTED.countMax),
  }));
  await target.call(async () => throwIfError(await annotateMirrors(target, annotations)));
}

async function selected(target: AdminClient, names: readonly string[] | null): Promise<MirroredTopic[]> {
  const topics = (await targetStatus(target, names)).topics.filter(({ mirror }) => mirror?.state !== "checking");
  const unknown = names?.find((name) => !namesOf(topics).includes(name));
  if (unknown === undefined && topics.length > 0) return topics;
  const problem = unknown === undefined ? "no topic is mirrored" : `topic ${unknown} is not mirrored`;
  throw new TidemarkError("BAD_INPUT", `${problem}; see \`tidemark mirror status\``);
}

/** Why waiting cannot promote the topic, or null. */
function obstacleOf(topic: MirroredTopic): string | null {
  const failure = shownFailure(topic.mirror);
  if (failure !== undefined) return `mirroring has failed (${failure.reason}); use --force to promote what was copied`;
  const wait = waitOf(topic, { isSourceGrowing: false });
  return wait.kind === "process" ? wait.text : null;
}

function expectPlannable(topic: MirroredTopic): void {
  const obstacle = obstacleOf(topic);
  if (obstacle !== null) throw new TidemarkError("REFUSED", `nothing was promoted: ${topic.name}: ${obstacle}`);
}

async function advance(
  target: AdminClient,
  topics: readonly MirroredTopic[],
  state: "draining" | "closing",
): Promise<void> {
  const topicIds = topics.map(({ topicId }) => topicId);
  await target.call(async () => throwIfError(await advanceMirrors(target, topicIds, state)));
}

/** The current rows of those topics that are still mirrored. Marks the others in `results`. */
async function remaining(
  target: AdminClient,
  topics: readonly MirroredTopic[],
  results: ReadonlyMap<string, Result>,
): Promise<MirroredTopic[]> {
  const current = new Map((await targetStatus(target, namesOf(topics))).topics.map((one) => [one.topicId, one]));
  return topics.flatMap(({ name, topicId }) => {
    const topic = current.get(topicId);
    if (topic?.mirror) return [topic];
    results.get(name)!.problem = topic === undefined ? "it was deleted" : null;
    return [];
  });
}

function blockedWait({ name, mirror }: MirroredTopic, issues: readonly MirrorIssue[]): Wait | null {
  const blockers = blockersOf(issues, { includes: (topic) => topic === name, accepted: mirror?.accepted ?? [] });
  return blockers[0] ? { kind: "issue", text: printable(`${issueText(blockers[0])}; ${remedyFor(blockers)}`) } : null;
}

/** Asks the mirror process to promote the topics, and reports its progress. */
async function planned(target: AdminClient, topics: readonly MirroredTopic[]): Promise<Result[]> {
  await advance(target, topics, "draining");
  warn(`promoting ${counted(topics.length, "topic")}; after ctrl-C, the mirror process still completes the promotion`);
  const results = new Map<string, Result>(topics.map(({ name }) => [name, { topic: name, problem: null }]));
  const [line, polls, startMs] = [new StatusLine(), new Map<string, number>(), nodeClock.monotonic()];
  const growth = new Map<string, { end: number | null; atMs: number }>();
  const waitNow = (topic: MirroredTopic): Wait => {
    const [before, end, nowMs] = [growth.get(topic.name), sourceEndOf(topic), nodeClock.monotonic()];
    const atMs = end !== null && end > (before?.end ?? end) ? nowMs : (before?.atMs ?? -Infinity);
    growth.set(topic.name, { end, atMs });
    return waitOf(topic, { isSourceGrowing: nowMs - atMs < QUIET_MS });
  };
  for (let left = topics; left.length > 0;) {
    await sleep(nodeClock, POLL_MS);
    left = await remaining(target, left, results);
    for (const topic of left) results.get(topic.name)!.problem = obstacleOf(topic);
    left = left.filter(({ name }) => results.get(name)!.problem === null);
    const blocking = (await mirrorReport(target)).issues.filter((issue) => issue.blocksPromotion);
    for (const topic of left) {
      const { kind, text } = blockedWait(topic, blocking) ?? waitNow(topic);
      line.show(() => `${left.length} of ${topics.length} left; ${topic.name}: ${text}`);
      const key = `${kind} ${topic.name}`;
      polls.set(key, (polls.get(key) ?? 0) + 1);
      if (polls.get(key) === EXPLAIN_AFTER_POLLS) line.say(`tidemark: waiting for ${topic.name}: ${text}`);
      if (kind === "issue" && polls.get(key)! >= BLOCKED_POLLS_MAX)
        results.get(topic.name)!.problem = `it stays draining because of ${text}`;
    }
    left = left.filter(({ name }) => results.get(name)!.problem === null);
  }
  line.close(() => `finished in ${((nodeClock.monotonic() - startMs) / 1000).toFixed(1)} s`);
  return [...results.values()];
}

/** Needs neither the source nor the mirror process. */
async function forced(target: AdminClient, topics: readonly MirroredTopic[]): Promise<Result[]> {
  await advance(target, topics, "closing");
  const results = new Map<string, Result>(
    topics.map((one) => [one.name, { topic: one.name, problem: null, ...lossOf(one), abortedTransactions: 0 }]),
  );
  let left = await remaining(target, topics, results);
  // Starts only now, because a topic without an attempt has no problem, and would be reported as promoted.
  const deadlineMs = nodeClock.monotonic() + CLOSING_BUDGET_MS;
  while (left.length > 0 && nodeClock.monotonic() < deadlineMs) {
    for (const { topic, problem, abortedTransactions } of await closeAndPromote(target, left, { isForced: true })) {
      const result = results.get(topic.name)!;
      result.problem = problem && `${problem}; repeat the command`;
      result.abortedTransactions! += abortedTransactions;
    }
    await sleep(nodeClock, POLL_MS);
    left = await remaining(target, left, results);
  }
  return [...results.values()];
}

/** In a planned promotion, the mirror process ends IMPORT mode. */
async function releaseSchemas(
  target: AdminClient,
  promoted: readonly string[],
  options: PromoteOptions & { readonly url: string | null },
): Promise<void> {
  const { url, commandConfig } = options;
  const all = new Set((await target.cluster(null)).topics.keys());
  if (promoted.length === 0 || (url === null && !all.has(SCHEMAS_TOPIC))) return;
  const includesShared = (await targetStatus(target)).topics.every((one) => !one.mirror || promoted.includes(one.name));
  try {
    const security = commandConfig === undefined ? undefined : configIn(commandConfig).security;
    const access =
      url === null
        ? await registryAccess(options, "pass it with --to-registry")
        : directAccess({ name: url, endpoints: [endpointOf(url, security)] });
    const session = new RegistrySession(access);
    await endImportMode(new RegistryApi(session), { all, selected: new Set(promoted), includesShared }).finally(() => {
      session.close();
      access.close();
    });
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    warn(`copied subjects may still be in IMPORT mode, until you repeat the command: ${error.message}`);
  }
}

const jsonOf = (results: readonly Result[], { issues, omittedCount }: IssueList): object => ({
  topics: results.map((result) => ({ ...result, isPromoted: result.problem === null })),
  issues,
  omittedIssueCount: omittedCount,
});

function show(results: readonly Result[], issues: IssueList, output: Output): void {
  const rows = results.map(({ topic, problem }) => [topic, problem === null ? "promoted" : "not promoted"]);
  print(output, { json: jsonOf(results, issues), rows });
  for (const { topic, problem, abortedTransactions = 0 } of results) {
    if (problem !== null) warn(`${topic}: ${problem}`);
    if (abortedTransactions === 0) continue;
    const effect = "the source or other partitions may have committed their records";
    warn(`${topic}: aborted ${counted(abortedTransactions, "open transaction")}; ${effect}`);
  }
  if (results.some(({ problem }) => problem !== null)) process.exitCode = FAILED;
}
