import { sleep } from "#base/clock.ts";
import type { AdminClient } from "../../../client/admin/admin-client.ts";
import { GroupMember } from "../../../client/consumer/group-member.ts";
import { type Committed, commitOffsets, fetchOffsets } from "../../../client/group-offsets.ts";
import type { Connection } from "../../../client/network/connection.ts";
import type { SeededRandom } from "../../harness/random.ts";
import { until, untilDone } from "./retries.ts";
import type { World } from "./world.ts";

const WATCH_PERIOD_MS = 1000;

const textOf = (offsets: readonly Committed[]): string =>
  offsets
    .map(({ partition, offset, metadata }) => `${partition}@${offset} (${metadata})`)
    .sort()
    .join(", ");

/** A group that commits in the source until the cutover, also after it has moved, as a forgotten consumer would. */
export class Group {
  readonly id: string;
  /** Whether a client commits in the target at some time. */
  readonly moves: boolean;
  isSourceDone = false;
  hasMoved = false;
  readonly #world: World;
  readonly #random: SeededRandom;
  /** By partition: the last commit that the source has acknowledged. */
  readonly #acked = new Map<number, Committed>();

  constructor(world: World, id: string) {
    this.id = id;
    this.moves = id.startsWith("moving-");
    this.#world = world;
    this.#random = world.random.split(id);
  }

  get ackedOffsets(): string {
    return textOf([...this.#acked.values()]);
  }

  start(): void {
    const world = this.#world;
    world.spawn("user", (process) => this.#commitInSource(world.source.adminOf(process)));
    if (this.moves) world.spawn("user", (process) => this.#move(world.target.adminOf(process)));
  }

  /** The committed offsets with their metadata, in a form that can be compared. */
  async offsetsIn(client: AdminClient): Promise<string> {
    return textOf(
      await this.#atCoordinator(client, (to) => fetchOffsets(to, this.id, null, { includesMetadata: true })),
    );
  }

  #atCoordinator<T>(client: AdminClient, send: (coordinator: Connection) => Promise<T>): Promise<T> {
    return untilDone(client, async (kafka) => send(await kafka.connection(await kafka.coordinator("group", this.id))));
  }

  #commit(client: AdminClient, offset: Committed): Promise<void> {
    const committer = { groupId: this.id, generationId: -1, memberId: "" };
    return this.#atCoordinator(client, (to) => commitOffsets(to, committer, [offset]));
  }

  async #commitInSource(client: AdminClient): Promise<void> {
    const [{ source, plan, counts }, random] = [this.#world, this.#random];
    for (let serial = 0; this.#world.nowMs < plan.cutoverAtMs; serial++) {
      await sleep(client.clock, random.between(200, 3000));
      const { name: topic, topicId, partitionCount } = source.topics.get(plan.orders.name)!;
      const partition = random.below(partitionCount);
      const { end, leaderEpoch } = source.logs.of(topicId, partition);
      const offset = BigInt(random.chance(0.3) ? random.below(end) : end);
      const commit = { topic, partition, offset, leaderEpoch, metadata: `source ${serial}` };
      await this.#commit(client, commit);
      if (offset < (this.#acked.get(partition)?.offset ?? 0n)) counts.groupResets++;
      this.#acked.set(partition, commit);
      this.#world.say(`group ${this.id} commits ${textOf([commit])}`);
    }
    this.isSourceDone = true;
  }

  /** Commits once in the target, as a member or as a tool, and then watches that nothing changes. */
  async #move(client: AdminClient): Promise<void> {
    const [world, random, topic] = [this.#world, this.#random, this.#world.plan.orders.name];
    await sleep(client.clock, random.below(world.plan.cutoverAtMs));
    await until(client, () => world.target.topics.has(topic));
    const { end } = world.target.logs.of(world.target.topics.get(topic)!.topicId, 0);
    const commit = { topic, partition: 0, offset: BigInt(random.between(0, end)), metadata: "target" };
    if (random.chance(0.5)) await this.#commit(client, commit);
    else {
      const member = await client.call(async (kafka) => new GroupMember(kafka, { group: this.id, topic }));
      await untilDone(client, async () => member.commit(await member.join(), [commit]));
      await untilDone(client, () => member.leave());
    }
    world.say(`group ${this.id} has moved with ${textOf([commit])}`);
    const moved = await this.offsetsIn(client);
    this.hasMoved = true;
    world.counts.movedGroups++;
    let current = moved;
    while (current === moved && current.includes(textOf([commit]))) {
      await sleep(client.clock, WATCH_PERIOD_MS);
      current = await this.offsetsIn(client);
    }
    world.fail("M3", `group ${this.id} moved with ${textOf([commit])}, then had ${moved}, and now has ${current}`);
  }
}
