import type { Pending } from "../../remote/upload/pending-bytes.ts";
import type { Replica } from "../../replication/replica.ts";
import { Pool } from "../../tasks/pool.ts";
import type { Task } from "../../tasks/task.ts";
import { LeaderTerm } from "./leader-term.ts";
import { LedPartition, type UploadPools } from "./led-partition.ts";
import type { UploadContext } from "./upload-context.ts";

const UPLOADS_AT_ONCE = 8;
const CHECKS_AT_ONCE = 16;

/** The tiered partitions that this broker leads. */
export class Uploads {
  readonly #context: UploadContext;
  readonly #pools: UploadPools;
  readonly #led = new Map<Replica, LedPartition>();
  /** See `retireGeneration`. */
  readonly #retirements: (() => Promise<void>)[] = [];
  readonly #retiring: Task;

  constructor(context: UploadContext) {
    this.#context = context;
    this.#pools = {
      uploads: new Pool(context.clock, UPLOADS_AT_ONCE),
      checks: new Pool(context.clock, CHECKS_AT_ONCE),
    };
    this.#retiring = context.tasks.addPolled(context.limits.backoff, {
      isDue: () => this.#retirements.length > 0 && context.health.isUsable,
      step: async () => {
        await this.#retirements[0]!();
        this.#retirements.shift();
      },
      onError: (error) => context.onBug(error),
    });
  }

  /** Undefined unless this broker leads the partition, and it is tiered. */
  get(replica: Replica): LedPartition | undefined {
    const led = this.#led.get(replica);
    return led?.term.isCurrent === true ? led : this.#renew(replica);
  }

  /** Starts what is due, the largest backlogs first. */
  tick({ isRound }: { isRound: boolean }): void {
    for (const replica of this.#led.keys()) if (replica.isClosed) this.#renew(replica);
    const isShort = this.#context.isShortOfSpace();
    const backlogs: Pending[] = [];
    for (const replica of this.#context.replicas()) {
      const led = replica.tiering === null ? undefined : this.get(replica);
      if (led === undefined) continue;
      led.look({ isRound, isShortOfSpace: isShort || this.#hasShortReplica(replica) });
      const { schedule } = led.uploader;
      const { sizeBytes } = schedule.backlog;
      if (sizeBytes > 0) backlogs.push({ sizeBytes, hurry: () => schedule.hurry() });
    }
    this.#context.pending.report("tiering", backlogs);
    for (const { task } of this.#led.values()) task.wake();
    this.#retiring.wake();
  }

  stop(): void {
    for (const led of this.#led.values()) led.end();
    this.#led.clear();
  }

  #hasShortReplica({ row }: Replica): boolean {
    return row.replicas.some((id) => this.#context.cluster.broker(id)?.diskShortage !== undefined);
  }

  #renew(replica: Replica): LedPartition | undefined {
    const retirement = this.#led.get(replica)?.end() ?? null;
    if (retirement !== null) this.#retirements.push(retirement);
    this.#led.delete(replica);
    const { tiering, term } = replica;
    if (this.#context.tasks.isStopped || term === null) return undefined;
    if (tiering?.isEnabled !== true || tiering.location !== this.#context.store.location) return undefined;
    if (replica.isRestoring || replica.restore?.history === "disks") return undefined;
    const led = new LedPartition(new LeaderTerm(this.#context, replica, tiering), this.#pools);
    this.#led.set(replica, led);
    return led;
  }
}
