import type { AdminRequest } from "#contract/admin-calls.ts";
import { isSameOwner } from "#contract/resource-owner.ts";
import type { TopicOwner, TopicRow } from "#contract/rows.ts";
import type { ClusterControl } from "../../ports/cluster-control.ts";
import { keyOfObject, objectKey, objectNameIn } from "../../ports/kubernetes.ts";
import { timestamp } from "../../resources/timestamp.ts";
import { unknownFieldIn } from "../../resources/unknown-fields.ts";
import { clusterIn, isPaused, type TopicResource } from "../../specs/custom-resources.ts";
import { problemOf } from "../admin-outcome.ts";
import { Absences, CONFIRM_MS } from "../absences.ts";
import type { Caches } from "../caches.ts";
import type { Claims } from "../claims.ts";
import { isAllowed, isOlder, type ResolvedCluster } from "../cluster-reference.ts";
import { isBound, isLive, lineageOf, ownerOf } from "../ownership.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { clusterWithLimits } from "../recorded-security.ts";
import { NOTHING_LEFT, RETRY, type Reconciled } from "../work-queue.ts";
import { deletionDelayMsOf, scheduledEvent, TENANT_REMEDY } from "./deletion-delay.ts";
import { areSuccessorsListed, successorsAmong } from "./topic-successors.ts";

/** How often the operator checks an unproven absence, and compares a deadline with the wall clock. */
const POLL_MS = 30_000;
const ROWS_AT_ONCE = 200;

const after = (requeueAfterMs: number): Reconciled => ({ requeueAfterMs, hasFailed: false });

interface OwnedTopic extends Pick<TopicRow, "topicId" | "name"> {
  readonly owner: TopicOwner;
  readonly cluster: ResolvedCluster;
  readonly control: ClusterControl;
  readonly lineage: string;
}

interface OwnerLinks {
  readonly caches: Caches;
  readonly names: Claims<TopicResource>;
  /** The namespaces that this operator watches; empty: all. */
  readonly namespaces: readonly string[];
}

/**
 * Deletes, releases or hands over the topics of deleted Topics, and keeps the deadlines of delayed deletions. The
 * topic of an unbound owner waits for its restored Topic.
 */
export class TopicOwners {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #names: Claims<TopicResource>;
  readonly #absences: Absences;
  /** By cluster: the topics whose resource may be gone. */
  readonly #suspects = new Map<string, Set<string> | "all">();

  constructor(ports: ReconcilerPorts, { caches, names, namespaces }: OwnerLinks) {
    this.#ports = ports;
    this.#caches = caches;
    this.#names = names;
    this.#absences = new Absences(ports, { kind: "Topic", namespaces });
  }

  /** Notes topics for the next look at their cluster. */
  suspect(key: string, topics: readonly string[] | "all"): void {
    const known = this.#suspects.get(key) ?? new Set<string>();
    this.#suspects.set(key, topics === "all" ? topics : known);
    if (topics !== "all" && known !== "all") for (const topic of topics) known.add(topic);
  }

  isSuspect(key: string, topic: string): boolean {
    const known = this.#suspects.get(key);
    return known === "all" || known?.has(topic) === true;
  }

  reconcile(key: string): Promise<Reconciled> {
    return this.#checkSuspects(key).finally(() => this.#absences.endPass(key));
  }

  async #checkSuspects(key: string): Promise<Reconciled> {
    const name = objectNameIn(key);
    // Topics that could not be read yet are asked for one by one: too many at a start, and no proof.
    const areRead = this.#caches.clusters.isSyncedIn(name.namespace) && this.#caches.topics.isSyncedIn(name.namespace);
    if (!areRead) return { requeueAfterMs: CONFIRM_MS, hasFailed: false };
    const cluster = clusterWithLimits(this.#caches, name);
    const control = this.#ports.controls.get(name);
    const suspects = this.#suspects.get(key) ?? [];
    this.#suspects.delete(key);
    // All topics are suspected anew when a Cluster goes on, and when its controller begins to decide.
    if (cluster === null || control === null || isPaused(cluster)) return NOTHING_LEFT;
    const names = suspects === "all" ? ((await control.read("ownedTopics")) ?? []) : [...suspects];
    let [requeueAfterMs, hasFailed] = [Infinity, false];
    for (let from = 0; from < names.length; from += ROWS_AT_ONCE) {
      const rows = (await control.read("topicRows", names.slice(from, from + ROWS_AT_ONCE))) ?? [];
      const lineage = await lineageOf(cluster, control);
      if (lineage === null) return NOTHING_LEFT;
      for (const { topicId, name, owner } of rows) {
        if (owner === undefined) {
          this.#absences.forget(topicId);
          continue;
        }
        const outcome = await this.#check({ topicId, name, owner, cluster, control, lineage });
        if (outcome !== NOTHING_LEFT) this.suspect(key, [name]);
        requeueAfterMs = Math.min(requeueAfterMs, outcome.requeueAfterMs ?? Infinity);
        hasFailed ||= outcome.hasFailed;
      }
    }
    return { requeueAfterMs: requeueAfterMs === Infinity ? null : requeueAfterMs, hasFailed };
  }

  #isThere({ namespace, name, uid }: TopicOwner): boolean {
    return this.#caches.topics.get({ namespace, name })?.metadata.uid === uid;
  }

  #successorsOf({ cluster, control, name, owner }: OwnedTopic): TopicResource[] {
    const isDelayed = owner.pendingDeletion !== undefined || deletionDelayMsOf(cluster) > 0;
    return successorsAmong(this.#names.ofName(control.cluster, name), { cluster, name, owner, isDelayed });
  }

  async #check(topic: OwnedTopic): Promise<Reconciled> {
    const { topicId, owner, cluster, lineage } = topic;
    const { pendingDeletion: pending } = owner;
    if (pending !== undefined && !isBound(owner, lineage)) return this.#cancel(topic);
    if (!isBound(owner, lineage) || this.#isThere(owner)) {
      this.#absences.forget(topicId);
      return NOTHING_LEFT;
    }
    if (pending !== undefined && this.#successorsOf(topic).length === 0) {
      // A shorter delay must not advance a deadline that was announced.
      const isPostponed = pending.sinceMs + deletionDelayMsOf(cluster) > pending.deadlineMs;
      const leftMs = pending.deadlineMs - this.#ports.clock.now();
      if (isPostponed || leftMs > 0) {
        this.#absences.forget(topicId);
        return isPostponed ? this.#schedule(topic, pending.sinceMs) : after(Math.min(leftMs, POLL_MS));
      }
    }
    const found = await this.#absences.look(topicId, owner, { cluster });
    if (found === "later") return after(CONFIRM_MS);
    if (found === "unproven" || !areSuccessorsListed(this.#caches.topics, topic)) return after(POLL_MS);
    if (pending !== undefined && !(await this.#isNameCached(owner))) return after(POLL_MS);
    return this.#cleanUp(topic);
  }

  /** False if the watch may have missed a re-created Topic. A deadline passes even while the watch is broken. */
  async #isNameCached({ namespace, name }: TopicOwner): Promise<boolean> {
    const outcome = await this.#ports.kubernetes.get({ kind: "Topic", namespace, name });
    if (outcome.kind !== "done") return outcome.kind === "notFound";
    return outcome.value.metadata.uid === this.#caches.topics.get({ namespace, name })?.metadata.uid;
  }

  /** The owner's absence is proven. */
  async #cleanUp(topic: OwnedTopic): Promise<Reconciled> {
    const { topicId, owner, cluster } = topic;
    const { clock, kubernetes, logger } = this.#ports;
    const { pendingDeletion: pending } = owner;
    if (!(await this.#isCurrent(topic))) return after(CONFIRM_MS);
    const successors = this.#successorsOf(topic);
    const isRetained = pending === undefined && owner.deletionPolicy === "Retain";
    if (isRetained || successors.length > 0) return this.#handOver(topic, successors);
    const delayMs = deletionDelayMsOf(cluster);
    const isDelayed = delayMs > 0 && owner.skipsDeletionDelay !== true;
    if (pending === undefined && isDelayed) return this.#schedule(topic, clock.now());
    // A successor was deleted again while the API server was asked.
    const isEarly = pending !== undefined && clock.now() < Math.max(pending.deadlineMs, pending.sinceMs + delayMs);
    if (isEarly) return after(CONFIRM_MS);
    if (!(await this.#send(topic, { kind: "deleteTopics", topics: [{ name: null, topicId }] }))) return RETRY;
    logger.info("topic deleted: its Topic resource was deleted", logFieldsOf(topic));
    if (pending !== undefined) {
      const message = `The deletion delay of Topic ${objectKey(owner)} has passed: topic ${topic.name} was deleted.`;
      kubernetes.event(cluster, { type: "Normal", reason: "TopicDeleted", message });
    }
    return NOTHING_LEFT;
  }

  /** Releases the topic if no successor can become its owner directly. */
  async #handOver(topic: OwnedTopic, successors: readonly TopicResource[]): Promise<Reconciled> {
    const { owner, cluster, lineage } = topic;
    const { kubernetes, logger } = this.#ports;
    // A namespace that is no longer allowed must not replace the owner, and with it the deletion policy.
    const next = isAllowed(cluster, owner.namespace) ? directSuccessor(successors, owner) : undefined;
    if (next !== undefined && !(await isLive(kubernetes, next))) return after(CONFIRM_MS);
    const outcome = await this.#setOwner(topic, next === undefined ? null : ownerOf(next, lineage));
    if (outcome !== NOTHING_LEFT) return outcome;
    const waiting = successors.length === 0 ? {} : { waiting: successors.map(keyOfObject).join(", ") };
    logger.info("topic retained: its Topic resource was deleted", { ...logFieldsOf(topic), ...waiting });
    if (next !== undefined) {
      const message = `The topic was taken over from the deleted Topic ${objectKey(owner)}.`;
      kubernetes.event(next, { type: "Normal", reason: "TopicAdopted", message });
    }
    return NOTHING_LEFT;
  }

  async #schedule(topic: OwnedTopic, sinceMs: number): Promise<Reconciled> {
    const { owner, cluster } = topic;
    const { kubernetes, logger } = this.#ports;
    const pendingDeletion = { sinceMs, deadlineMs: sinceMs + deletionDelayMsOf(cluster) };
    const outcome = await this.#setOwner(topic, { ...owner, deletionPolicy: "Retain", pendingDeletion });
    if (outcome !== NOTHING_LEFT) return outcome;
    logger.info("topic deletion scheduled", { ...logFieldsOf(topic), deleteAt: timestamp(pendingDeletion.deadlineMs) });
    const event = scheduledEvent(cluster, { ...topic, ...pendingDeletion });
    kubernetes.event(cluster, event);
    // A tenant may be unable to read the Cluster and its Events.
    const { namespace, name, uid } = owner;
    if (namespace !== cluster.metadata.namespace) {
      const about = { apiVersion: cluster.apiVersion, kind: "Topic", metadata: { namespace, name, uid } };
      kubernetes.event(about, { ...event, message: `${event.message} ${TENANT_REMEDY}` });
    }
    return after(CONFIRM_MS);
  }

  /** A restore deletes nothing, even if the restored deadline has passed. */
  async #cancel(topic: OwnedTopic): Promise<Reconciled> {
    const { pendingDeletion: _, ...owner } = topic.owner;
    const outcome = await this.#setOwner(topic, owner);
    if (outcome === NOTHING_LEFT) this.#ports.logger.info("topic deletion cancelled by a restore", logFieldsOf(topic));
    return outcome;
  }

  /** A large prune takes a while, during which a Topic may adopt the topic, or the Cluster may get a longer delay. */
  async #isCurrent({ name, owner, cluster, control }: OwnedTopic): Promise<boolean> {
    const [row] = (await control.read("topicRows", [name])) ?? [];
    const latest = clusterIn(this.#caches.clusters.get(control.cluster));
    if (latest === null || isPaused(latest)) return false;
    if (this.#caches.selections.of(control.cluster)?.names !== cluster.selection?.names) return false;
    return latest.metadata.generation === cluster.metadata.generation && isSameOwner(row?.owner, owner);
  }

  /** @returns `NOTHING_LEFT` once the owner is stored. */
  async #setOwner(topic: OwnedTopic, owner: TopicOwner | null): Promise<Reconciled> {
    if (!(await this.#isCurrent(topic))) return after(CONFIRM_MS);
    const isStored = await this.#send(topic, { kind: "ownTopics", topics: [{ topicId: topic.topicId, owner }] });
    return isStored ? NOTHING_LEFT : RETRY;
  }

  /** @returns whether the controller accepted the request. */
  async #send(topic: OwnedTopic, request: AdminRequest): Promise<boolean> {
    const why = problemOf(await topic.control.admin(request));
    if (why === null) return true;
    this.#ports.logger.warn("failed to clean up the topic of a deleted Topic", { ...logFieldsOf(topic), why });
    return false;
  }
}

const logFieldsOf = ({ control, name, owner }: OwnedTopic): Record<string, string> => ({
  cluster: objectKey(control.cluster),
  topic: name,
  resource: objectKey(owner),
});

/**
 * The oldest successor in the owner's namespace. It becomes the owner directly, because a namespace keeps its topic
 * also under later limits. Other successors adopt the released topic once their spec and their namespace's limits allow
 * it. An unknown field may be a misspelled `deletionPolicy`.
 */
function directSuccessor(successors: readonly TopicResource[], owner: TopicOwner): TopicResource | undefined {
  return successors
    .filter((topic) => topic.metadata.namespace === owner.namespace && unknownFieldIn(topic) === null)
    .sort((a, b) => (isOlder(a, b) ? -1 : 1))[0];
}
