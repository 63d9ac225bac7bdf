import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import type { ClusterClient } from "./cluster-client.ts";
import { Copier, type CopierOptions, type Owner } from "./copier.ts";
import type { Place } from "./routes.ts";
import { stableOffsets } from "./stable-offsets.ts";
import { type Outcome, TransactionalProducer, type TransactionalOptions } from "./transactional-producer.ts";

/** A transaction stages one offset, and a plain commit then stores another offset for the same partition. */
export interface MarkOffsets {
  readonly staged: number;
  readonly plain: number;
}

export interface PositionObserver {
  /**
   * Called when somebody asks where a group goes on. To what is returned the answer is told; it comes only when no open
   * transaction might still change it.
   */
  positioning(group: string, partition: number): (offset: number) => void;
  /** Called before a mark is sent. The returned function receives whether the plain commit was confirmed. */
  marking(group: string, offsets: MarkOffsets): (isConfirmed: boolean) => void;
  /** Called when somebody asks for that offset. To what is returned the answer is told. */
  askingMark(group: string): (offset: number) => void;
}

export interface AssignedOptions {
  readonly group: string;
  readonly partitions: readonly number[];
  readonly producer: TransactionalOptions;
  readonly copier: CopierOptions;
  readonly observer: PositionObserver;
  /** It was fenced, or is at an end for another reason: somebody else has to go on. */
  readonly onOver: () => void;
}

const IDLE_MS = 150;
/** Between two transactions. */
const PAUSE_MS_MAX = 600;
const RETRY_MS = 60;
const MARKED_SHARE = 0.2;
/** How often it looks up its position though nothing went wrong. */
const LOOKED_UP_SHARE = 0.2;

/** Copies partitions that it was assigned by hand: they belong to whoever has its transactional id. */
export class AssignedCopier {
  readonly name: string;
  readonly #client: ClusterClient;
  readonly #options: AssignedOptions;
  readonly #producer: TransactionalProducer;
  readonly #copier: Copier;
  readonly #owner: Owner;
  #isStopped = false;

  constructor(client: ClusterClient, options: AssignedOptions) {
    this.name = client.process.name;
    this.#client = client;
    this.#options = options;
    this.#producer = new TransactionalProducer(client, options.producer);
    const onStaged = (): Promise<Outcome> => this.#mark();
    this.#copier = new Copier(client, this.#producer, { ...options.copier, onStaged });
    const identity = { groupId: options.group, generationIdOrMemberEpoch: -1, memberId: "" };
    this.#owner = { identity, committed: new Map() };
  }

  start(): void {
    this.#client.refreshSoon();
    void this.#live();
  }

  /** It begins no transaction any more. */
  stop(): void {
    this.#isStopped = true;
  }

  kill(): void {
    this.#client.process.end();
  }

  async #live(): Promise<void> {
    // Only who has fenced all others may ask where to go on.
    if ((await this.#producer.prepare()) !== "done") return this.#end();
    for (;;) {
      if (!(await this.#findPositions())) {
        await this.#pause(RETRY_MS);
        continue;
      }
      if ((await this.#copyOn()) === "over") return this.#end();
    }
  }

  /** Until the position is to be looked up. */
  async #copyOn(): Promise<"aborted" | "over"> {
    const wasStopped = this.#isStopped;
    for (;;) {
      // One last lookup lets the oracle check the final position.
      if (this.#isStopped !== wasStopped) return "aborted";
      const result = this.#isStopped ? "nothing" : await this.#copier.copy(this.#owner);
      if (result === "aborted" || result === "over") return result;
      await this.#pause(result === "nothing" ? IDLE_MS : this.#client.random.below(PAUSE_MS_MAX));
      if (!this.#isStopped && this.#client.random.chance(LOOKED_UP_SHARE)) return "aborted";
    }
  }

  #end(): void {
    this.#options.onOver();
    this.#client.process.end();
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#client.process.clock.after(ms, resolve));
  }

  get #markName(): { topic: string; partition: number } {
    return { topic: this.#options.producer.topic, partition: 0 };
  }

  async #findPositions(): Promise<boolean> {
    const { group, partitions, copier, observer } = this.#options;
    const names = partitions.map((partition) => ({ topic: copier.input, partition }));
    const tell = partitions.map((partition) => observer.positioning(group, partition));
    const tellMark = observer.askingMark(group);
    const offsets = await stableOffsets(this.#producer.routes, group, [...names, this.#markName]);
    if (offsets === null) return false;
    partitions.forEach((partition, at) => {
      const offset = offsets[at] as number;
      tell[at]?.(offset);
      this.#owner.committed.set(partition, Math.max(0, offset));
    });
    tellMark(offsets[partitions.length] as number);
    return true;
  }

  /** Stages an offset, and commits a later one of the same name without any transaction: that one counts. */
  async #mark(): Promise<Outcome> {
    const { random, process } = this.#client;
    if (!random.chance(MARKED_SHARE)) return "done";
    const { group, observer } = this.#options;
    const staged = Math.floor(process.clock.monotonic()) * 2;
    const told = observer.marking(group, { staged, plain: staged + 1 });
    // Brought again within its transaction, it would stand behind the later one, and count.
    const options = { comesOnce: true };
    const marks = [{ ...this.#markName, offset: staged }];
    const outcome = await this.#producer.commitOffsets(this.#owner.identity, marks, options);
    if (outcome !== "done") {
      told(false);
      return outcome;
    }
    told(await this.#commitPlainly(staged + 1));
    return "done";
  }

  async #commitPlainly(committedOffset: number): Promise<boolean> {
    const place: Place = { kind: "group", key: this.#options.group };
    const connection = await this.#producer.routes.to(place);
    const { topic: name, partition: partitionIndex } = this.#markName;
    const body = {
      groupId: this.#options.group,
      memberId: "",
      topics: [{ name, partitions: [{ partitionIndex, committedOffset, committedMetadata: null }] }],
    };
    const answer = await connection?.ask(offsetCommit, 8, body as never);
    return answer?.topics[0]?.partitions[0]?.errorCode === 0;
  }
}
