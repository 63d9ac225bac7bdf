import { brokerId } from "#base/ids.ts";
import type { Random } from "#base/random.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { LEADER_RATE_KEY } from "#contract/throttles.ts";
import { originalOf, targetOf } from "../../controller/machine/reassignment.ts";
import { topicByName } from "../../controller/machine/state.ts";
import { problemOf } from "../../operator/reconcilers/admin-outcome.ts";
import { topicObject } from "../../operator/reconcilers/testing/world.ts";
import { topicNameOf } from "../../operator/reconcilers/topic/topic-plan.ts";
import type { TopicResource } from "../../operator/specs/custom-resources.ts";
import type { HostedWorld } from "./hosted-world.ts";
import type { SafetyMargins } from "./safety-margins.ts";

export const BROKERS_MAX = 5;
/** Weighted by repetition. */
const STEPS = [
  ...["scale", "scale", "scale", "rename", "rename", "move", "move", "cancelMove", "cancelMove", "liftThrottles"],
  ...["drain", "createTopic", "deleteTopic", "setFactor", "failOver"],
] as const;

/**
 * What administrators do, with random arguments. A step waits for no result. It returns its description, or null if
 * it is not possible now.
 */
export class RoutineSteps {
  readonly #world: HostedWorld;
  readonly #margins: SafetyMargins;
  readonly #random: Random;
  #names = 0;

  constructor(world: HostedWorld, { margins, random }: { margins: SafetyMargins; random: Random }) {
    this.#world = world;
    this.#margins = margins;
    this.#random = random;
  }

  get replicas(): number {
    return (this.#world.kubernetes.see("Cluster", "shop")!["spec"] as { replicas: number }).replicas;
  }

  get topics(): TopicResource[] {
    return this.#world.kubernetes.all("Topic") as TopicResource[];
  }

  get rows(): PartitionRow[] {
    return [...this.#world.metadata.state.partitions.values()].flat();
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random.next() * items.length)]!;
  }

  /** From 1 to `most`. */
  upTo(most: number): number {
    return 1 + Math.floor(this.#random.next() * most);
  }

  async any(): Promise<string> {
    return (await this[this.pick(STEPS)]()) ?? this.any();
  }

  async scale(): Promise<string | null> {
    const replicas = this.upTo(BROKERS_MAX);
    if (replicas === this.replicas) return null;
    this.#world.edit({ replicas });
    const { topics } = this.#world.metadata.state;
    const wide = [...topics.values()].map(({ name }) => name).filter((name) => this.#factorOf(name) > replicas);
    if (wide.length === 0 || this.pick([true, false])) return `scale to ${replicas}`;
    for (const name of wide) await this.#setFactor(name, replicas);
    return `scale to ${replicas}, and lower the replication factor of ${wide.join(", ")}`;
  }

  /** As GitOps tools do: apply the new resource, then prune the old one. */
  async rename(): Promise<string> {
    const { kubernetes } = this.#world;
    const old = this.pick(this.topics);
    const name = `renamed-${++this.#names}`;
    kubernetes.put(topicObject({ ...old.spec, topicName: topicNameOf(old) }, { name }));
    const between = this.pick(["at once", "later", "while no operator runs"]);
    if (between === "later") await this.#world.pass(1000);
    if (between === "while no operator runs") await this.#world.stop();
    kubernetes.remove({ kind: "Topic", namespace: "apps", name: old.metadata.name });
    if (between === "while no operator runs") await this.failOver();
    return `apply Topic ${name} for topic ${topicNameOf(old)}, and prune ${old.metadata.name} ${between}`;
  }

  async move(): Promise<string | null> {
    const { topic, row } = this.#anyPartition();
    if (row === undefined) return null;
    const brokers = [...this.#world.metadata.state.brokers.keys()];
    const replicas = targetOf(row).flatMap(() => brokers.splice(this.upTo(brokers.length) - 1, 1));
    const throttle = this.pick([{}, { throttleBytesPerSecond: 1000 }]);
    const partitions = [{ topic, partition: row.partition, replicas }];
    const outcome = await this.#ask({
      kind: "alterReassignments",
      partitions,
      mayChangeReplicationFactor: false,
      ...throttle,
    });
    return `move ${topic}-${row.partition} to ${replicas} with ${JSON.stringify(throttle)}${outcome}`;
  }

  async cancelMove(): Promise<string | null> {
    const { state } = this.#world.metadata;
    const moving = this.rows.filter(({ adding }) => adding.length > 0);
    if (moving.length === 0) return null;
    const row = this.pick(moving);
    const topic = state.topics.get(row.topicId)!.name;
    const partitions = [{ topic, partition: row.partition, replicas: null }];
    const outcome = await this.#ask({ kind: "alterReassignments", partitions, mayChangeReplicationFactor: true });
    return `cancel the move of ${topic}-${row.partition} from ${originalOf(row)}${outcome}`;
  }

  async liftThrottles(): Promise<string | null> {
    if (this.rows.every(({ moveThrottle }) => moveThrottle === undefined)) return null;
    const changes = [{ key: LEADER_RATE_KEY, operation: "delete", value: null } as const];
    const resources = [{ kind: "broker", name: "", changes } as const];
    return `lift the throttles${await this.#ask({ kind: "alterConfigs", resources, validateOnly: false })}`;
  }

  /** The operator cancels a drain that `spec.replicas` does not call for, whatever the controller has moved by then. */
  async drain(): Promise<string> {
    const broker = brokerId(this.upTo(this.replicas) - 1);
    return `drain broker ${broker}${await this.#ask({ kind: "drainBroker", broker, isDraining: true })}`;
  }

  async createTopic(): Promise<string> {
    const name = `topic-${++this.#names}`;
    const spec = { partitions: this.upTo(3), ...this.pick([{}, { replicationFactor: this.upTo(this.replicas) }]) };
    this.#world.kubernetes.put(topicObject({ ...spec, deletionPolicy: "Delete" }, { name }));
    return `apply Topic ${name} with ${JSON.stringify(spec)}`;
  }

  /** As a broker does when the first consumer joins a group. */
  async createOffsetsTopic(): Promise<string> {
    const topics = [{ name: OFFSETS_TOPIC, partitionCount: 2, replicationFactor: -1, assignments: null, config: {} }];
    return `create ${OFFSETS_TOPIC}${await this.#ask({ kind: "createTopics", topics, validateOnly: false })}`;
  }

  async deleteTopic(): Promise<string | null> {
    const topic = this.pick(this.topics);
    const row = topicByName(this.#world.metadata.state, topicNameOf(topic));
    if (row === null || this.topics.length === 1) return null;
    this.#margins.allowDeletion(row.topicId);
    this.#world.kubernetes.remove({ kind: "Topic", namespace: "apps", name: topic.metadata.name });
    return `delete Topic ${topic.metadata.name}`;
  }

  async setFactor(): Promise<string> {
    const [topic, factor] = [topicNameOf(this.pick(this.topics)), this.upTo(this.replicas)];
    await this.#setFactor(topic, factor);
    return `set the replication factor of ${topic} to ${factor}`;
  }

  async failOver(): Promise<string> {
    await this.#world.takeOver();
    await this.#world.pass(500);
    return "fail over to another operator";
  }

  async #setFactor(topic: string, replicationFactor: number): Promise<void> {
    if (replicationFactor < this.#factorOf(topic)) this.#margins.allowFactor(topic, replicationFactor);
    const resource = this.topics.find((one) => topicNameOf(one) === topic);
    if (resource === undefined) await this.#ask({ kind: "setReplicationFactor", topic, replicationFactor });
    else this.#world.kubernetes.put({ ...resource, spec: { ...resource.spec, replicationFactor } });
  }

  #rowsOf(topic: string): readonly PartitionRow[] {
    const { state } = this.#world.metadata;
    const row = topicByName(state, topic);
    return row === null ? [] : state.partitions.get(row.topicId)!;
  }

  /** Infinity until the topic exists, because it may still be created with any factor. */
  #factorOf(topic: string): number {
    const factors = this.#rowsOf(topic).flatMap((row) => [targetOf(row).length, originalOf(row).length]);
    return factors.length === 0 ? Infinity : Math.max(...factors);
  }

  #anyPartition(): { topic: string; row: PartitionRow | undefined } {
    const topic = this.pick([OFFSETS_TOPIC, ...this.topics.map(topicNameOf)]);
    return { topic, row: this.pick(this.#rowsOf(topic)) };
  }

  /** A rejection is a valid outcome. Time passes meanwhile, because a request may wait for a hand-over. */
  async #ask(request: Parameters<HostedWorld["admin"]>[0]): Promise<string> {
    let problem: string | null | undefined;
    void this.#world.admin(request).then((response) => {
      problem = problemOf(response);
    });
    while (problem === undefined) await this.#world.pass(250);
    return problem === null ? "" : ` (rejected: ${problem})`;
  }
}
