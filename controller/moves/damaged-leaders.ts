import { type Clock, every, type Timer } from "#base/clock.ts";
import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { HEARTBEAT_INTERVAL_MS, type PartitionName } from "#contract/control.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../machine/changes.ts";
import type { Move } from "../machine/decision.ts";
import type { Event } from "../machine/events.ts";
import { hasDamagedLeader, movesFromDamaged } from "../machine/leader-moves.ts";
import { partitionOf, partitionsWhere, type State } from "../machine/state.ts";
import type { HandOvers } from "./hand-overs.ts";

const TICK_MS = 250;
/**
 * Leadership is not moved to a broker that has been unresponsive for longer: that broker may be dead, and a damaged
 * leader can still serve its intact records.
 */
const SILENCE_MS_MAX = 2 * HEARTBEAT_INTERVAL_MS;

export interface DamagedLeadersLinks {
  readonly handOvers: HandOvers;
  state(): State;
  hasSession(broker: BrokerId): boolean;
  silenceMs(broker: BrokerId): number | null;
  submit(event: Event, done: () => void): void;
}

/** Moves leadership from damaged replicas to intact in-sync replicas. All state is derived from the rows. */
export class DamagedLeaders {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #links: DamagedLeadersLinks;
  /** Partitions with a damaged leader. */
  readonly #open = new Map<string, PartitionName>();
  readonly #moving = new Set<string>();
  /** Runs only while `#open` has entries. */
  #timer: Timer | null = null;

  constructor(ports: { clock: Clock; logger: Logger }, links: DamagedLeadersLinks) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#links = links;
  }

  start(): void {
    for (const { row } of partitionsWhere(this.#links.state(), hasDamagedLeader)) this.#watch(row);
  }

  stop(): void {
    this.#open.clear();
    this.#timer?.cancel();
  }

  onCommitted(changes: readonly Change[]): void {
    for (const change of changes)
      if (change.kind === "partition" && hasDamagedLeader(change.row)) this.#watch(change.row);
  }

  #watch({ topicId, partition }: PartitionRow): void {
    const name = { topicId, partition };
    this.#open.set(partitionKey(name), name);
    this.#timer ??= every(this.#clock, TICK_MS, () => this.#tick());
    void this.#move(name);
  }

  #tick(): void {
    for (const name of this.#open.values()) void this.#move(name);
    if (this.#open.size > 0) return;
    this.#timer?.cancel();
    this.#timer = null;
  }

  async #move(name: PartitionName): Promise<void> {
    const { handOvers } = this.#links;
    const key = partitionKey(name);
    const state = this.#links.state();
    const row = partitionOf(state, name);
    if (row === null || !hasDamagedLeader(row)) return void this.#open.delete(key);
    if (this.#moving.has(key) || handOvers.isPending(name) || !this.#links.hasSession(row.leader)) return;
    const move = movesFromDamaged(state, row).find((one) => this.#isTargetResponsive(one));
    if (move === undefined) return;
    this.#moving.add(key);
    const topic = state.topics.get(row.topicId)?.name;
    const fields = { topic, partition: row.partition, leader: move.leader, target: move.target };
    this.#logger.info("moving leadership from a damaged replica", fields);
    const [isMoved] = await handOvers.run([move], "damaged-leader");
    if (isMoved === false && !handOvers.isPending(name) && this.#isTargetResponsive(move)) {
      await new Promise<void>((done) => this.#links.submit({ kind: "damagedLeaderStuck", move }, () => done()));
    }
    this.#moving.delete(key);
  }

  #isTargetResponsive({ target }: Move): boolean {
    return this.#links.hasSession(target) && (this.#links.silenceMs(target) ?? Infinity) <= SILENCE_MS_MAX;
  }
}
