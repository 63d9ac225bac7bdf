import { shownFailure } from "#contract/mirror.ts";
import { blockersOf, type MirrorIssue } from "#contract/mirror-report.ts";
import { matchesAny } from "#contract/name-patterns.ts";
import { queryReports } from "../client/admin/mirror-reports.ts";
import { advanceMirrors } from "../client/admin/mirror-requests.ts";
import type { MirroredTopic } from "../client/admin/mirror-status.ts";
import { throwIfError } from "../client/errors.ts";
import type { MirrorTask } from "./context.ts";
import { isOwnTopic, targetStatus } from "./metadata/clusters.ts";
import { problemOf } from "./problems.ts";
import { type ReportingContext, sendable } from "./report/issue-report.ts";
import type { ReportSender } from "./report/report-sender.ts";
import { taskIssue } from "./report/task-runner.ts";

const PERIOD_MS = 1000;
/** A declared promotion can wait for days, so it is checked no more often than the periodic copies run. */
const BLOCKED_PERIOD_MS = 10_000;
/** A requested check is retried for this long, so that a leader election does not reject a promotion. */
const RETRY_MS = 10_000;

interface Links {
  readonly sender: ReportSender;
  /** Copies topics, schemas and group offsets once, which updates their issues. */
  copyAll(): Promise<void>;
}

/** Checks for missing topics, schemas and group offsets before topics drain, which cannot be cancelled. */
export class PromotionChecks {
  readonly #context: ReportingContext;
  readonly #links: Links;
  #failingSinceMs: number | null = null;

  constructor(context: ReportingContext, links: Links) {
    this.#context = context;
    this.#links = links;
  }

  tasks(): MirrorTask[] {
    const requested = { name: "checking a promotion", periodMs: PERIOD_MS, step: () => this.#checkRequested() };
    const declared = {
      name: "starting a promotion",
      periodMs: PERIOD_MS,
      step: async (): Promise<void> => {
        declared.periodMs = BLOCKED_PERIOD_MS;
        const blockers = await this.#drainDeclared();
        this.#context.report.setBlockers("draining", blockers);
        if (blockers.length === 0) declared.periodMs = PERIOD_MS;
      },
    };
    return this.#context.settings.promote.length === 0 ? [requested] : [requested, declared];
  }

  async #freshIssues(): Promise<MirrorIssue[]> {
    const { target, settings, report } = this.#context;
    await this.#links.copyAll();
    await this.#links.sender.step();
    if (settings.shard.count === 1) return report.issues;
    // Another shard may have stalled a topic.
    const all = (await queryReports(target, { kind: "describe" })).report?.issues ?? [];
    return [...report.issues, ...all.filter(({ kind, name }) => kind === "topic" && matchesAny(settings.topics, name))];
  }

  /** The checks of `tidemark mirror promote`, which has no access to the source. */
  async #checkRequested(): Promise<void> {
    const { target, settings, clock } = this.#context;
    const { mirrorId } = this.#links.sender;
    const checks = (await queryReports(target, { kind: "listChecks", mirrorId })).checks ?? [];
    const startMs = clock.monotonic();
    let issues: MirrorIssue[] = [];
    let failure: MirrorIssue | null = null;
    try {
      if (checks.length > 0) issues = await this.#freshIssues();
    } catch (error) {
      this.#failingSinceMs ??= startMs;
      if (clock.monotonic() - this.#failingSinceMs < RETRY_MS) throw error;
      failure = taskIssue("comparing the clusters", problemOf(error));
    }
    this.#failingSinceMs = null;
    for (const { id, topics, accepted } of checks) {
      const names = topics && new Set(topics);
      const blockers = blockersOf(issues, {
        includes: (topic) => names?.has(topic) !== false,
        accepted: [...accepted, ...(settings.accepted ?? [])],
      });
      const result = sendable(failure === null ? blockers : [failure]);
      await queryReports(target, { kind: "completeCheck", mirrorId, id, result });
    }
  }

  /** Drains all topics of `settings.promote`, or none. Returns the issues that prevent it. */
  async #drainDeclared(): Promise<MirrorIssue[]> {
    const { target, settings, logger } = this.#context;
    const isDeclared = (name: string): boolean => matchesAny(settings.promote, name);
    const isWaiting = ({ mirror }: MirroredTopic): boolean => mirror?.state === "copying" && !shownFailure(mirror);
    const declared = async (): Promise<MirroredTopic[]> =>
      (await targetStatus(target)).topics.filter((one) => isOwnTopic(this.#context, one) && isDeclared(one.name));
    const checked = new Set((await declared()).filter(isWaiting).map(({ topicId }) => topicId));
    if (checked.size === 0) return [];
    const issues = await this.#freshIssues();
    const topics = await declared();
    // A failed topic has its own condition, and does not delay the others.
    const failed = new Set(topics.filter(({ mirror }) => shownFailure(mirror)).map(({ name }) => name));
    const includes = (topic: string): boolean => isDeclared(topic) && !failed.has(topic);
    const blockers = blockersOf(issues, { includes, accepted: settings.accepted ?? [] });
    if (blockers.length > 0) return blockers;
    const ready = topics.filter((topic) => isWaiting(topic) && checked.has(topic.topicId));
    const topicIds = ready.map(({ topicId }) => topicId);
    throwIfError(await advanceMirrors(target, topicIds, "draining"));
    for (const { name } of ready) logger.info("promotion waits until the source's topic is quiet", { topic: name });
    return [];
  }
}
