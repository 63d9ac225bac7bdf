import type { BrokerId, PartitionIndex, TopicId } from "#base/ids.ts";
import { areSameRanges, commonRanges, type OffsetRanges } from "#base/offset-ranges.ts";
import type { ToController } from "#contract/control.ts";
import { REPORTED_RANGES_MAX, type ReplicaDamage } from "#contract/damage.ts";
import { damageOf, INTACT } from "#contract/partition-damage.ts";
import { RepeatedReports } from "../../tasks/repeated-reports.ts";
import type { Scheduler } from "../../tasks/scheduler.ts";
import type { ClusterView, ControllerLink } from "../cluster-view.ts";

/** A report that the partition's row does not reflect after this time is sent again. */
const RESEND_MS = 3000;

export interface ReportedReplica {
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly damageReport: ReplicaDamage;
}

interface ReportHost {
  readonly me: BrokerId;
  readonly cluster: ClusterView;
  readonly controller: ControllerLink;
  get(topicId: TopicId, partition: PartitionIndex): ReportedReplica | undefined;
}

/** Keeps `PartitionRow.damaged` equal to the state of this broker's replicas. */
export class DamageReports {
  readonly #host: ReportHost;
  /** Replicas whose last report is not in their row yet. */
  readonly #unconfirmed: RepeatedReports<ReportedReplica, ToController>;
  /** Replicas that were damaged or failed when they last reported. */
  readonly #damaged = new WeakSet<ReportedReplica>();
  /** How often a previously intact replica was found to be damaged or to have failed. */
  foundCount = 0;

  constructor(host: ReportHost, tasks: Scheduler) {
    this.#host = host;
    this.#unconfirmed = new RepeatedReports(tasks, {
      repeatMs: RESEND_MS,
      reportOf: (replica) => this.#unconfirmedOf(replica),
      send: (reports) => reports.forEach((report) => host.controller.send(report)),
    });
  }

  /** The replica's damage changed, or a new session began. */
  report(replica: ReportedReplica): void {
    this.#count(replica);
    if (!this.#host.controller.hasRegistered) return;
    // An earlier report in flight could still change the row, so this report is sent even if the row matches it now.
    if (this.#unconfirmed.has(replica) || !this.#isInRow(replica)) this.#unconfirmed.force(replica, messageOf(replica));
  }

  /** The replica has a new row. */
  compare(replica: ReportedReplica): void {
    this.#count(replica);
    this.#unconfirmed.update([replica]);
  }

  #count(replica: ReportedReplica): void {
    const { ranges, failure } = replica.damageReport;
    if (ranges.length === 0 && failure === undefined) this.#damaged.delete(replica);
    else if (!this.#damaged.has(replica)) {
      this.#damaged.add(replica);
      this.foundCount++;
    }
  }

  #isInRow({ topicId, partition, damageReport }: ReportedReplica): boolean {
    const { cluster, me } = this.#host;
    return isSameDamage(damageOf(cluster.partition(topicId, partition), me), damageReport);
  }

  #unconfirmedOf(replica: ReportedReplica): ToController | null {
    const isHosted = this.#host.get(replica.topicId, replica.partition) === replica;
    return isHosted && !this.#isInRow(replica) ? messageOf(replica) : null;
  }
}

function messageOf({ topicId, partition, damageReport }: ReportedReplica): ToController {
  return { type: "replicaDamage", topicId, partition, ...damageReport };
}

const isSameDamage = (one: ReplicaDamage, other: ReplicaDamage): boolean =>
  one.failure === other.failure &&
  areSameRanges(one.ranges, other.ranges) &&
  areSameRanges(one.unavailable ?? [], other.unavailable ?? []);

/** The report of an online replica. `unavailable` is from the last repair attempt, and may be out of date. */
export function reportOf(ranges: OffsetRanges, unavailable: OffsetRanges): ReplicaDamage {
  if (ranges.length === 0) return INTACT;
  // Unlike `ranges`, these ranges are never merged to fit the limit: an administrator may skip exactly these offsets.
  const stillUnavailable = commonRanges(unavailable, ranges).slice(0, REPORTED_RANGES_MAX);
  return { ranges: bounded(ranges), ...(stillUnavailable.length > 0 && { unavailable: stillUnavailable }) };
}

function bounded(ranges: OffsetRanges): OffsetRanges {
  if (ranges.length <= REPORTED_RANGES_MAX) return ranges;
  const last = REPORTED_RANGES_MAX - 1;
  return [...ranges.slice(0, last), { from: ranges[last]!.from, to: ranges.at(-1)!.to }];
}
