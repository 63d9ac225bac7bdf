import { kafkaErrors } from "#base/error-codes.ts";
import { type LeaderEpoch, NO_TOPIC_ID, type Offset } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { unlimitedPool } from "../../client-state/state-pool.ts";
import { Deadlines } from "../../replication/deadlines.ts";
import { FakeReplica } from "../../testing/fake-replica.ts";
import { GroupPartition } from "../group-partition.ts";

const TOPIC = "t";
const NO_MEMBER = { memberId: "", instanceId: null, generationId: -1 };

/** What a record or marker says. Keys are `GROUP/PARTITION`. */
type Said =
  | { readonly kind: "commit"; readonly key: string; readonly value: number }
  | { readonly kind: "stage"; readonly key: string; readonly value: number; readonly producer: number }
  | { readonly kind: "delete"; readonly key: string }
  | { readonly kind: "end"; readonly producer: number; readonly isCommit: boolean };

interface Standing {
  readonly committed: Readonly<Record<string, number>>;
  /** The keys for which it is open whether an offset will count. */
  readonly unstable: readonly string[];
}

/**
 * A partition of `__consumer_offsets` with coordinators that follow one another. Next to it stands what was appended,
 * entry by entry, and the rule: of one key the last record counts that is not of an open or aborted transaction.
 */
export class OffsetsLife {
  readonly clock = new FakeClock();
  readonly replica = new FakeReplica(new Deadlines(this.clock));
  /** What was answered, in the order of the answers. */
  readonly answers: number[] = [];
  /** What the transactions' coordinator says when it is asked whether the partition takes part. */
  takePart: () => Promise<number> = async () => 0;
  rewriteBytesMin = Number.POSITIVE_INFINITY;
  partition: GroupPartition;
  /** In the order of the log. `from` is where it ended before. */
  #said: { readonly from: Offset; readonly what: Said }[] = [];

  private constructor() {
    this.partition = this.#coordinator();
  }

  static async begin(): Promise<OffsetsLife> {
    const life = new OffsetsLife();
    await life.#loaded();
    return life;
  }

  async #loaded(): Promise<void> {
    while (!this.partition.isLoaded) await this.clock.advance(10);
  }

  #coordinator(): GroupPartition {
    const { clock, replica } = this;
    const partition = new GroupPartition(
      {
        clock,
        logger: silent,
        deadlines: new Deadlines(clock),
        memory: unlimitedPool("groups"),
        newId: () => "id",
        rewriteBytesMin: () => this.rewriteBytesMin,
        rewriteDeleteDelayMs: () => 0,
        limits: () => ({ membersMax: 10, initialDelayMs: 0 }),
        clusterOf: () => {
          throw new Error("these groups have no members");
        },
        shareGroup: () => {
          throw new Error("these groups have no members");
        },
        mirroredTopicId: () => undefined,
        onLoaded: () => {},
      },
      { index: 0, epoch: replica.leaderEpoch, replica: () => replica },
    );
    partition.load();
    return partition;
  }

  async commit(key: string, value: number): Promise<void> {
    const { group, at } = placeOf(key);
    this.#note({ kind: "commit", key, value });
    this.partition.commit(group, NO_MEMBER, { commits: [{ ...at, value: offsetOf(value) }], done: this.#answered });
    await this.settled();
  }

  /** A producer commits an offset in its transaction. */
  async stage(producer: number, key: string, value: number): Promise<void> {
    const { group, at } = placeOf(key);
    this.#note({ kind: "stage", key, value, producer });
    this.partition.commitInTransaction(group, {
      who: NO_MEMBER,
      commits: [{ ...at, value: offsetOf(value) }],
      producer: { id: producer, epoch: 0 },
      takePart: () => this.takePart(),
      done: this.#answered,
    });
    await this.settled();
  }

  async end(producer: number, { isCommit }: { isCommit: boolean }): Promise<void> {
    this.#note({ kind: "end", producer, isCommit });
    const end = { producerId: producer, producerEpoch: 0, coordinatorEpoch: 0, isCommit };
    this.partition.endTransaction(end, { transactionVersion: 1 }, this.#answered);
    await this.settled();
  }

  async delete(key: string): Promise<void> {
    const { group, at } = placeOf(key);
    // What was never heard of cannot be deleted.
    if (this.partition.group(group) === undefined) return;
    this.#note({ kind: "delete", key });
    this.partition.deleteOffsets(group, [at], (errors) => this.#answered(typeof errors === "number" ? errors : 0));
    await this.settled();
  }

  #note(what: Said): void {
    this.#said.push({ from: this.replica.logEnd, what });
  }

  readonly #answered = (errorCode: number): void => {
    this.answers.push(errorCode);
  };

  /** Lets happen what can happen now. Nothing is committed by that. */
  async settled(): Promise<void> {
    await this.clock.advance(0);
  }

  /** Every replica gets what is in the log, and what comes of that. */
  async committed(): Promise<void> {
    do {
      this.replica.commit();
      await this.settled();
    } while (this.replica.highWatermark < this.replica.logEnd);
  }

  /** The next coordinator takes over. What was not committed may be lost. */
  async changeCoordinator({ losesUncommitted }: { losesUncommitted: boolean }): Promise<void> {
    const { replica } = this;
    this.partition.end();
    replica.fail(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    if (losesUncommitted) {
      this.#said = this.#said.filter(({ from }) => from < replica.highWatermark);
      while (replica.logEnd > replica.highWatermark) replica.kept.pop();
    }
    replica.leaderEpoch = (replica.leaderEpoch + 1) as LeaderEpoch;
    replica.commit();
    this.partition = this.#coordinator();
    await this.#loaded();
  }

  /** Writes until the log is rewritten, if it can be. */
  async rewrite(): Promise<void> {
    const { logStart } = this.replica;
    this.rewriteBytesMin = 0;
    for (let turn = 0; turn < 40 && this.replica.logStart === logStart; turn++) {
      await this.commit("filler/0", turn);
      await this.committed();
    }
    this.rewriteBytesMin = Number.POSITIVE_INFINITY;
    await this.committed();
  }

  /** What the coordinator says. */
  told(): Standing {
    const keys = [...new Set(this.#said.flatMap(({ what }) => ("key" in what ? [what.key] : [])))].sort();
    const committed = keys.flatMap((key) => {
      const { group, at } = placeOf(key);
      const value = this.partition.offsets(group)?.get(at)?.offset;
      return value === undefined ? [] : [[key, value] as const];
    });
    const unstable = keys.filter((key) => this.partition.isUnstable(placeOf(key).group, placeOf(key).at));
    return { committed: Object.fromEntries(committed), unstable };
  }

  /** What it should say. */
  expected(): Standing {
    let records: { key: string; value: number; producer: number | null }[] = [];
    for (const { what } of this.#said) {
      if (what.kind === "commit") records.push({ ...what, producer: null });
      else if (what.kind === "stage") records.push(what);
      else if (what.kind === "delete") records = records.filter(({ key }) => key !== what.key);
      else if (what.isCommit) {
        records = records.map((one) => (one.producer === what.producer ? { ...one, producer: null } : one));
      } else records = records.filter(({ producer }) => producer !== what.producer);
    }
    // The last record of a key wins.
    const committed = records
      .filter(({ producer }) => producer === null)
      .map(({ key, value }) => [key, value] as const);
    const unstable = new Set(records.filter(({ producer }) => producer !== null).map(({ key }) => key));
    return { committed: Object.fromEntries(committed), unstable: [...unstable].sort() };
  }
}

const placeOf = (key: string): { group: string; at: { topic: string; partition: number } } => {
  const [group = "", partition = ""] = key.split("/");
  return { group, at: { topic: TOPIC, partition: Number(partition) } };
};

const offsetOf = (offset: number) => ({
  offset: offset as Offset,
  leaderEpoch: 0 as LeaderEpoch,
  metadata: "",
  commitTimestamp: 0,
  topicId: NO_TOPIC_ID,
});
