import { sleep } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import { isCoordinatorTopic, isReservedTopic, reservedTopicProblem } from "#contract/internal-topics.ts";
import { problemOf } from "../../operator/reconcilers/admin-outcome.ts";
import { type Topic, topicNameOf } from "../../operator/resources/topic.ts";
import {
  configChangesText,
  type ExistingTopic,
  shrinkProblem,
  type TopicUpdate,
  topicCreation,
  sourceWarning,
  topicUpdates,
} from "../../operator/specs/topic-requests.ts";
import { controllerAdmin, controllerStatus, requestController } from "../local/controller-client.ts";
import type { ClusterLinks } from "./registration.ts";

const POLL_INTERVAL_MS = 250;
const NOTICE_MS = 5000;

/** What was done for one resource, in a few words for people. */
export interface Applied {
  /** "topic orders". */
  readonly what: string;
  readonly did: string;
}

type FactorChange = Extract<AdminRequest, { kind: "setReplicationFactor" }>;

/**
 * Applies the Topics of the files with the operator's requests. Unlike the operator, it deletes no topic and resets no
 * configuration key that a Topic omits.
 */
export class LocalTopics {
  readonly #topics: readonly Topic[];
  readonly #links: ClusterLinks;
  /**
   * The controller starts a limited number of moves per request, so these are repeated until none remains. The value is
   * the problem that was reported last, or null.
   */
  readonly #unfinished = new Map<FactorChange, string | null>();

  constructor(topics: readonly Topic[], links: ClusterLinks) {
    this.#topics = topics;
    this.#links = links;
  }

  /**
   * Does not wait for new replicas: see `continueMoves`.
   * @throws TidemarkError REFUSED naming the topic, PEER_UNREACHABLE.
   */
  async apply(): Promise<Applied[]> {
    const existing = await this.#existing();
    const applied: Applied[] = [];
    for (const topic of this.#topics) {
      const name = topicNameOf(topic);
      applied.push({ what: `topic ${name}`, did: await this.#apply(topic, existing.get(name)) });
    }
    return applied;
  }

  /**
   * Applies the Topics whose existing replicas do not fit on `brokers` brokers, and waits for their new replication
   * factors. The controller would otherwise reject the drain of a scale-down.
   * @throws TidemarkError REFUSED naming the topic, PEER_UNREACHABLE.
   */
  async fitInto(brokers: number): Promise<void> {
    const { clock, isStopping, say } = this.#links;
    const existing = await this.#existing();
    for (const topic of this.#topics) {
      const name = topicNameOf(topic);
      const found = existing.get(name);
      const fits = (topic.spec.replicationFactor ?? Infinity) <= brokers;
      if (fits && found?.factors.some((one) => one > brokers)) say(`topic ${name}: ${await this.#apply(topic, found)}`);
    }
    for (let noticeAtMs = clock.monotonic() + NOTICE_MS; this.#unfinished.size > 0 && !isStopping();) {
      await sleep(clock, POLL_INTERVAL_MS);
      await this.continueMoves();
      if (clock.monotonic() < noticeAtMs) continue;
      noticeAtMs = clock.monotonic() + NOTICE_MS;
      say("scaling down: waiting for the lower replication factors; see `tidemark status`");
    }
  }

  /**
   * Continues the changes of replication factors. Call it periodically. It warns of a change that must wait.
   * @throws TidemarkError REFUSED naming the topic, whose change is then abandoned until the next start.
   */
  async continueMoves(): Promise<void> {
    for (const request of this.#unfinished.keys()) {
      const response = await controllerAdmin(this.#links.controller(), request);
      // The controller is restarting.
      if (response?.kind !== "setReplicationFactor") return;
      if (response.remaining > 0) this.#reportWait(request, problemOf(response));
      if (response.remaining > 0 || !this.#unfinished.delete(request)) continue;
      expectAccepted(request.topic, response);
      this.#links.say(`topic ${request.topic}: now replication factor ${request.replicationFactor}`);
    }
  }

  #reportWait(request: FactorChange, problem: string | null): void {
    // An overlapping call may have completed the change.
    if (!this.#unfinished.has(request) || this.#unfinished.get(request) === problem) return;
    this.#unfinished.set(request, problem);
    if (problem !== null) this.#links.say(`warning: topic ${request.topic}: ${problem}`);
  }

  async #existing(): Promise<ReadonlyMap<string, ExistingTopic>> {
    if (this.#topics.length === 0) return new Map();
    const status = await controllerStatus(this.#links.controller());
    if (status === null) throw new TidemarkError("PEER_UNREACHABLE", "the controller does not respond; see its log");
    const partitions = Map.groupBy(status.partitions, ({ topicId }) => topicId);
    return new Map(
      status.topics.map((row) => {
        const factors = partitions.get(row.topicId)?.map(({ replicas, removing }) => replicas.length - removing.length);
        return [row.name, { row, factors: [...new Set(factors)] }];
      }),
    );
  }

  async #apply(topic: Topic, existing: ExistingTopic | undefined): Promise<string> {
    const name = topicNameOf(topic);
    // A topic that the brokers create themselves must not keep the cluster from starting.
    if (isCoordinatorTopic(name) || (existing === undefined && isReservedTopic(name)))
      return `skipped: ${reservedTopicProblem(name)}`;
    if (existing === undefined) {
      const response = await this.#send(name, topicCreation(topic.spec, { name }));
      const created = response.kind === "createTopics" ? response.topics[0] : undefined;
      return `created, ${created?.partitionCount} partitions × ${created?.replicationFactor}`;
    }
    // On Kubernetes, the API server rejects this edit.
    const problem = shrinkProblem(topic.spec, existing.row);
    if (problem !== null) throw new TidemarkError("REFUSED", `topic ${name}: ${problem}`);
    const updates = topicUpdates(topic.spec, existing, { resetsOmittedKeys: false });
    for (const update of updates) {
      await this.#send(name, update.request);
      if (update.key === "replicate") this.#unfinished.set(update.request, null);
    }
    const summary = updates.length === 0 ? "unchanged" : updates.map((one) => summaryOf(one, existing)).join(", ");
    const warning = sourceWarning(topic.spec, existing.row);
    return warning === null ? summary : `${summary}; warning: ${warning}`;
  }

  async #send(name: string, request: AdminRequest): Promise<AdminResponse> {
    const response = await requestController(this.#links.controller(), request);
    // Replicas that no broker can accept yet are retried: freeing disk space, for example, needs a running cluster.
    if (response.kind !== "setReplicationFactor" || response.remaining === 0) expectAccepted(name, response);
    return response;
  }
}

function expectAccepted(name: string, response: AdminResponse): void {
  const problem = problemOf(response);
  if (problem !== null) throw new TidemarkError("REFUSED", `topic ${name}: ${problem}`);
}

function summaryOf({ key, request }: TopicUpdate, { row }: ExistingTopic): string {
  if (key === "grow") return `now ${request.topics[0]?.totalCount} partitions`;
  if (key === "configure") return configChangesText(request, row.config);
  return `changing the replication factor to ${request.replicationFactor}`;
}
