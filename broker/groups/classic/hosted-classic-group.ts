import { subscribedTopics, CONSUMER } from "#protocol/subscription.ts";
import { GROUP_BYTES } from "../group-memory.ts";
import type { Commits, Committer, HostedGroup } from "../hosted-group.ts";
import type { Group } from "./group-state.ts";

/** A group of the classic protocol at its coordinator. */
export class HostedClassicGroup implements HostedGroup {
  readonly kind = "classic";
  readonly group: Group;

  constructor(group: Group) {
    this.group = group;
  }

  get memoryBytes(): number {
    return GROUP_BYTES.classic + this.group.memoryBytes;
  }

  get isEmpty(): boolean {
    return this.group.isEmpty;
  }

  get isUnused(): boolean {
    return this.group.isEmpty && this.group.generation === 0;
  }

  /** Also while a client has been given an id, and has not joined with it yet. */
  get emptySinceMs(): number {
    const { state, protocolType, changedAt } = this.group;
    return state === "Empty" && protocolType !== null ? changedAt : Number.NEGATIVE_INFINITY;
  }

  get isSettled(): boolean {
    return this.group.state === "Stable" || this.group.state === "Empty";
  }

  readTopics(): ReadonlySet<string> | null {
    const { state, protocolType, members } = this.group;
    if (state === "Empty") return NO_TOPICS;
    if (protocolType !== CONSUMER) return null;
    const topics = members.map(({ parts }) => subscribedTopics(parts.protocols[0]?.metadata ?? NO_BYTES));
    return topics.includes(null) ? null : new Set(topics.flatMap((names) => names ?? []));
  }

  get nextDeadlineMs(): number {
    return this.group.nextDeadlineMs;
  }

  advance(nowMs: number): void {
    this.group.advance(nowMs);
  }

  commitProblem(who: Committer, _commits: Commits, nowMs: number): number {
    return this.group.commitProblem(who, nowMs);
  }

  transactionalCommitProblem(who: Committer): number {
    return this.group.transactionalCommitProblem(who);
  }

  end(errorCode: number): void {
    this.group.end(errorCode);
  }
}

const NO_TOPICS: ReadonlySet<string> = new Set();
const NO_BYTES = new Uint8Array(0);
