import type { TopicOwner, TopicRow } from "#contract/rows.ts";
import type { ClusterControl } from "../../ports/cluster-control.ts";
import { keyOfObject, objectKey, objectNameIn } from "../../ports/kubernetes.ts";
import { unknownFieldIn } from "../../resources/unknown-fields.ts";
import { type ClusterResource, clusterIn, isPaused, type TopicResource } from "../../specs/custom-resources.ts";
import { problemOf } from "../admin-outcome.ts";
import { Absences, CONFIRM_MS } from "../absences.ts";
import type { Caches } from "../caches.ts";
import type { Claims } from "../claims.ts";
import { isAllowed, isOlder } from "../cluster-reference.ts";
import { isBound, isLive, lineageOf, ownerOf } from "../ownership.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { NOTHING_LEFT, type Reconciled } from "../work-queue.ts";
import { areSuccessorsListed, successorsAmong } from "./topic-successors.ts";

/** A resource that the watch lacks, and whose absence is not proven, is asked for again after this. */
const UNPROVEN_MS = 30_000;
const ROWS_AT_ONCE = 200;

type Outcome = "done" | "unproven" | "later" | "failed";

interface OwnerLinks {
  readonly caches: Caches;
  readonly names: Claims<TopicResource>;
  /** The namespaces that this operator watches; empty: all. */
  readonly namespaces: readonly string[];
}

/**
 * Deletes, releases or hands over the topics of deleted Topics. The topic of an unbound owner waits for its restored
 * Topic.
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

  async reconcile(key: string): Promise<Reconciled> {
    const name = objectNameIn(key);
    // Topics that could not be read yet are asked for one by one: too many at a start, and no proof.
    const areRead = this.#caches.clusters.isSyncedIn(name.namespace) && this.#caches.topics.isSyncedIn(name.namespace);
    if (!areRead) return { requeueAfterMs: CONFIRM_MS, hasFailed: false };
    const cluster = clusterIn(this.#caches.clusters.get(name));
    const control = this.#ports.controls.get(name);
    const suspects = this.#suspects.get(key) ?? [];
    this.#suspects.delete(key);
    // All topics are suspected anew when a Cluster goes on, and when its controller begins to decide.
    if (cluster === null || control === null || isPaused(cluster)) return NOTHING_LEFT;
    const names = suspects === "all" ? ((await control.read("ownedTopics")) ?? []) : [...suspects];
    const outcomes = new Set<Outcome>();
    for (let from = 0; from < names.length; from += ROWS_AT_ONCE) {
      const rows = (await control.read("topicRows", names.slice(from, from + ROWS_AT_ONCE))) ?? [];
      const lineage = await lineageOf(cluster, control);
      if (lineage === null) return NOTHING_LEFT;
      for (const row of rows) {
        const outcome = await this.#look(row, { cluster, control, lineage });
        if (outcome !== "done") this.suspect(key, [row.name]);
        outcomes.add(outcome);
      }
    }
    const requeueAfterMs = outcomes.has("later") ? CONFIRM_MS : outcomes.has("unproven") ? UNPROVEN_MS : null;
    return { requeueAfterMs, hasFailed: outcomes.has("failed") };
  }

  #isThere({ namespace, name, uid }: TopicOwner): boolean {
    return this.#caches.topics.get({ namespace, name })?.metadata.uid === uid;
  }

  async #look(
    row: TopicRow,
    { cluster, control, lineage }: { cluster: ClusterResource; control: ClusterControl; lineage: string },
  ): Promise<Outcome> {
    const { topicId, owner } = row;
    if (owner === undefined || !isBound(owner, lineage) || this.#isThere(owner)) {
      this.#absences.forget(topicId);
      return "done";
    }
    const found = await this.#absences.look(topicId, owner, { cluster });
    if (found !== "gone") return found;
    const succession = { cluster, name: row.name, owner };
    if (!areSuccessorsListed(this.#caches.topics, succession)) return "unproven";
    const successors = successorsAmong(this.#names.ofName(control.cluster, row.name), succession);
    // A namespace that is no longer allowed must not replace the owner, and with it the deletion policy.
    const next = isAllowed(cluster, owner.namespace) ? directSuccessor(successors, owner) : undefined;
    if (next !== undefined && !(await isLive(this.#ports.kubernetes, next))) return "later";
    const isDeleted = owner.deletionPolicy === "Delete" && successors.length === 0;
    const response = await control.admin(
      isDeleted
        ? { kind: "deleteTopics", topics: [{ name: null, topicId }] }
        : { kind: "ownTopics", topics: [{ topicId, owner: next === undefined ? null : ownerOf(next, lineage) }] },
    );
    const problem = problemOf(response);
    const { kubernetes, logger } = this.#ports;
    const where = { cluster: objectKey(control.cluster), topic: row.name, resource: objectKey(owner) };
    if (problem !== null) {
      logger.warn("failed to clean up the topic of a deleted Topic", { ...where, why: problem });
      return "failed";
    }
    const waiting = successors.length === 0 ? {} : { waiting: successors.map(keyOfObject).join(", ") };
    logger.info(`topic ${isDeleted ? "deleted" : "retained"}: its Topic resource was deleted`, {
      ...where,
      ...waiting,
    });
    if (next !== undefined) {
      const message = `The topic was taken over from the deleted Topic ${objectKey(owner)}.`;
      kubernetes.event(next, { type: "Normal", reason: "TopicAdopted", message });
    }
    return "done";
  }
}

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
