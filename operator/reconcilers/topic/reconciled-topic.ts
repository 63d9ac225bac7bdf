import { kafkaErrors } from "#base/error-codes.ts";
import type { Violation } from "#contract/tenant-policy.ts";
import { objectKey, objectNameOf } from "../../ports/kubernetes.ts";
import { type ClusterResource, isPaused, type TopicResource } from "../../specs/custom-resources.ts";
import { problemOf, violationIn } from "../admin-outcome.ts";
import type { Caches } from "../caches.ts";
import type { Claims } from "../claims.ts";
import { clusterNameOf } from "../cluster-reference.ts";
import { acceptsDeletions, isLive, isOwnerUnread, lineageOf } from "../ownership.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { awaitsRecord, clusterWithLimits } from "../recorded-security.ts";
import { hasStatusChanged, StatusWriter } from "../status-writer.ts";
import { isTakingOver } from "../taking-over.ts";
import { awaitsLimits, LIMITS_MS } from "../tenant-limits.ts";
import { timestamp } from "../../resources/timestamp.ts";
import { RETRY, type Reconciled } from "../work-queue.ts";
import { topicStatus } from "./topic-conditions.ts";
import { requestEvent, statusEvents } from "./topic-events.ts";
import { planTopic, type TopicObserved, type TopicPlan, type TopicRequest, topicNameOf } from "./topic-plan.ts";
import { areSuccessorsListed } from "./topic-successors.ts";

/** No commit tells how many bytes a reassignment has left. */
const PROGRESS_MS = 20_000;
const WAITING_MS = 2000;
const POLL_MS = 10_000;

export interface TopicLinks {
  readonly caches: Caches;
  readonly names: Claims<TopicResource>;
}

/** One Topic: what its cluster's controller is asked for it, and its status. */
export class ReconciledTopic {
  /** A Topic that was deleted and applied again has another one. */
  readonly uid: string;
  readonly #ports: ReconcilerPorts;
  readonly #links: TopicLinks;
  readonly #status: StatusWriter;

  constructor(ports: ReconcilerPorts, links: TopicLinks, uid: string) {
    this.uid = uid;
    this.#ports = ports;
    this.#links = links;
    this.#status = new StatusWriter(ports);
  }

  async reconcile(read: TopicResource): Promise<Reconciled> {
    const topic = this.#status.latest(read);
    const { caches } = this.#links;
    if (awaitsRecord(caches, topic)) return { requeueAfterMs: WAITING_MS, hasFailed: false };
    const cluster = clusterWithLimits(caches, clusterNameOf(topic));
    const control = this.#ports.controls.get(clusterNameOf(topic));
    if (await awaitsLimits(topic, { cluster, control })) return { requeueAfterMs: LIMITS_MS, hasFailed: false };
    const observed = await this.#change(topic, cluster);
    if (observed === null) return RETRY;
    const plan = planTopic(observed);
    const isWritten = await this.#writeStatus(observed, plan);
    if (observed.refusals.size > 0 || !isWritten) return RETRY;
    const isHeld = cluster !== null && isPaused(cluster);
    if (!isHeld && plan.requests.length > 0) return { requeueAfterMs: WAITING_MS, hasFailed: false };
    // No event of this topic tells that other topics have freed partitions, or that a missing Cluster is overdue.
    const isPolled = observed.violations.size > 0 || cluster === null;
    if (isPolled) return { requeueAfterMs: POLL_MS, hasFailed: false };
    return { requeueAfterMs: plan.partitions.reassigning > 0 ? PROGRESS_MS : null, hasFailed: false };
  }

  /** @returns how things are afterwards; null while the cache cannot be relied on for a change of owner. */
  async #change(topic: TopicResource, cluster: ClusterResource | null): Promise<TopicObserved | null> {
    const before = await this.#observe(topic, cluster);
    const requests = cluster !== null && isPaused(cluster) ? [] : planTopic(before).requests;
    if (requests.length === 0) return before;
    const { status } = before;
    if (status !== null && isOwnerUnread(this.#links.caches.topics, status.row?.owner, status.lineage)) return null;
    const changesOwner = requests.some(({ key }) => key === "own" || key === "bind" || key === "delete");
    const isDeleting = cluster !== null && requests.some(({ key }) => key === "delete");
    // The deleted owner had the name of this Topic.
    const succession = { name: topicNameOf(topic), owner: objectNameOf(topic) };
    if (isDeleting && !areSuccessorsListed(this.#links.caches.topics, { ...succession, cluster })) return null;
    if (changesOwner && !(await isLive(this.#ports.kubernetes, topic))) return null;
    if (isDeleting && !(await acceptsDeletions(this.#ports.kubernetes, cluster))) return null;
    const rejected = await this.#ask(requests, before);
    // The status tells of what was just done, which spares the API server a second write.
    return { ...(await this.#observe(topic, cluster)), ...rejected };
  }

  async #observe(topic: TopicResource, cluster: ClusterResource | null): Promise<TopicObserved> {
    const conflicts = this.#links.names.conflictsOf(topic);
    const unknown = { topic, conflicts, cluster, refusals: new Map(), violations: new Map(), status: null };
    const control = this.#ports.controls.get(clusterNameOf(topic));
    if (cluster === null || control === null) return unknown;
    const overview = await control.read("topic", topicNameOf(topic));
    const lineage = await lineageOf(cluster, control);
    if (overview === null || lineage === null) return unknown;
    return { ...unknown, status: { ...overview, lineage } };
  }

  /** @returns what the controller refused, by what was asked. */
  async #ask(
    requests: readonly TopicRequest[],
    { topic, status }: TopicObserved,
  ): Promise<Pick<TopicObserved, "refusals" | "violations">> {
    const cluster = clusterNameOf(topic);
    const { controls, kubernetes, logger } = this.#ports;
    const control = controls.get(cluster);
    const refusals = new Map<string, string>();
    const violations = new Map<string, Violation>();
    if (control === null) return { refusals, violations };
    for (const one of requests) {
      const response = await control.admin(one.request);
      // A controller that restarts or moves to its own thread has not judged the request: it is sent again.
      if (response.kind === "failed" && response.errorCode === kafkaErrors.NOT_CONTROLLER) break;
      const violation = violationIn(response);
      if (violation !== null) {
        violations.set(one.key, violation);
        // A Topic that may not adopt the topic must not change it.
        if (one.key === "own") break;
        continue;
      }
      const problem = problemOf(response);
      const where = { cluster: objectKey(cluster), topic: topicNameOf(topic), what: one.key };
      if (problem !== null) {
        logger.warn("failed to update a topic", { ...where, why: problem });
        refusals.set(one.key, problem);
        continue;
      }
      // Moves are asked for at every look until they are done; the condition Reassigning tells of them.
      if (one.kind === "move") continue;
      logger.info("topic updated", where);
      const event = requestEvent(one, status?.row ?? null);
      if (event !== null) kubernetes.event(topic, event);
    }
    return { refusals, violations };
  }

  /** @returns false when writing failed. */
  async #writeStatus(observed: TopicObserved, plan: TopicPlan): Promise<boolean> {
    const { topic } = observed;
    const status = topicStatus(observed, plan, timestamp(this.#ports.clock.now()));
    const { cluster, status: decided } = observed;
    const { controls } = this.#ports;
    const isStarting = isTakingOver(topic, { cluster, isDecided: decided !== null, controls, writer: this.#status });
    if (!hasStatusChanged(topic, status) || isStarting) return true;
    for (const event of statusEvents(topic, status)) this.#ports.kubernetes.event(topic, event);
    return (await this.#status.write(topic, status)) !== "failed";
  }
}
