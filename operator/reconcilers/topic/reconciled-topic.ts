import { type ObjectName, objectKey } from "../../ports/kubernetes.ts";
import { clusterIn, isPaused, type TopicResource } from "../../specs/custom-resources.ts";
import { problemOf } from "../admin-outcome.ts";
import type { Caches } from "../caches.ts";
import type { Claims } from "../claims.ts";
import { clusterNameOf } from "../cluster-reference.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { askToMove } from "../reassignment-requests.ts";
import { isNews, StatusWriter } from "../status-writer.ts";
import { isTakingOver } from "../taking-over.ts";
import { timestamp } from "../timestamp.ts";
import { RETRY, type Reconciled } from "../work-queue.ts";
import { topicStatus } from "./topic-conditions.ts";
import {
  planTopic,
  type TopicAsk,
  type TopicObserved,
  type TopicPlan,
  type TopicRequest,
  topicNameOf,
} from "./topic-plan.ts";

/** No commit tells how many bytes a reassignment has left. */
const PROGRESS_MS = 30_000;
const WAITING_MS = 2000;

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
    const before = await this.#observe(topic);
    const isHeld = before.cluster !== null && isPaused(before.cluster);
    const requests = isHeld ? [] : planTopic(before).requests;
    const refusals = await this.#ask(requests, topic, clusterNameOf(topic));
    // The status tells of what was just done, which spares the API server a second write.
    const observed = requests.length === 0 ? before : { ...(await this.#observe(topic)), refusals };
    const plan = planTopic(observed);
    const isWritten = await this.#writeStatus(observed, plan);
    if (refusals.size > 0 || !isWritten) return RETRY;
    if (!isHeld && plan.requests.length > 0) return { requeueAfterMs: WAITING_MS, hasFailed: false };
    return { requeueAfterMs: plan.partitions.reassigning > 0 ? PROGRESS_MS : null, hasFailed: false };
  }

  async #observe(topic: TopicResource): Promise<TopicObserved> {
    const { caches, names } = this.#links;
    const name = clusterNameOf(topic);
    const status = (await this.#ports.controls.get(name)?.read("topic", topicNameOf(topic))) ?? null;
    const cluster = clusterIn(caches.clusters.get(name));
    return { topic, rivals: names.rivalsOf(topic), cluster, status, refusals: new Map() };
  }

  /** @returns what the controller refused, by what was asked. */
  async #ask(
    requests: readonly TopicRequest[],
    topic: TopicResource,
    cluster: ObjectName,
  ): Promise<ReadonlyMap<string, string>> {
    const { controls, kubernetes, logger } = this.#ports;
    const control = controls.get(cluster);
    const refusals = new Map<string, string>();
    if (control === null) return refusals;
    for (const one of requests) {
      const problem =
        one.kind === "move"
          ? (await askToMove(control, one.request)).problem
          : problemOf(await control.admin(one.request));
      const where = { cluster: objectKey(cluster), topic: topicNameOf(topic), what: one.key };
      if (problem !== null) {
        logger.warn("topic not changed", { ...where, why: problem });
        refusals.set(one.key, problem);
        continue;
      }
      // Moves are asked for at every look until they are done; the condition Reassigning tells of them.
      if (one.kind === "move") continue;
      logger.info("topic changed", where);
      kubernetes.event(topic, { type: "Normal", ...EVENTS[one.key] });
    }
    return refusals;
  }

  /** @returns false when writing failed. */
  async #writeStatus(observed: TopicObserved, plan: TopicPlan): Promise<boolean> {
    const { topic } = observed;
    const status = topicStatus(observed, plan, timestamp(this.#ports.clock.now()));
    const { cluster, status: decided } = observed;
    const { controls } = this.#ports;
    const isStarting = isTakingOver(topic, { cluster, isDecided: decided !== null, controls, writer: this.#status });
    if (!isNews(topic, status) || isStarting) return true;
    return (await this.#status.write(topic, status)) !== "failed";
  }
}

const EVENTS: Readonly<Record<TopicAsk, { reason: string; message: string }>> = {
  create: { reason: "TopicCreated", message: "The topic was made." },
  own: { reason: "TopicAdopted", message: "The topic is managed by this Topic." },
  grow: { reason: "PartitionsAdded", message: "Partitions were added." },
  configure: { reason: "Configured", message: "The topic's configuration was put as asked." },
  delete: { reason: "TopicDeleted", message: "The topic of the Topic that was here before was deleted." },
};
