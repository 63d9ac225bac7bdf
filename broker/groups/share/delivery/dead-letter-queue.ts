import type { Logger } from "#base/logging.ts";
import type { WaitingDeadLetters } from "#contract/dead-letters.ts";
import type { HostedReplica } from "../../../replication/hosted-replica.ts";
import type { RecordRun } from "./record-runs-state.ts";
import type { ShareKey } from "./share-state-store.ts";

/** A share partition, as the writer of dead letters uses it. */
export interface DeadLetterSource {
  readonly key: ShareKey;
  readonly replica: Pick<HostedReplica, "read">;
  /** In offset order. Empty once the share partition is over. */
  readonly awaitingLetters: readonly RecordRun[];
  /** Archives records whose dead letters are committed, or that need none. */
  archive(ranges: readonly Pick<RecordRun, "first" | "last">[]): void;
  /** Ends the share partition if its group was deleted or reset. */
  checkState(): void;
}

export interface LetterWriter {
  /** Writes dead letters until the source awaits none. Adding a source again has no effect. */
  add(source: DeadLetterSource): void;
  readonly waiting: readonly WaitingDeadLetters[];
  readonly writtenCount: number;
  stop(): void;
}

export interface DeadLetterQueuePorts {
  readonly logger: Logger;
  loadLetterWriter(): Promise<LetterWriter>;
}

/** Passes share partitions to the writer of dead letters, whose code is loaded when the first record needs one. */
export class DeadLetterQueue implements LetterWriter {
  readonly #ports: DeadLetterQueuePorts;
  #writer: LetterWriter | null = null;
  /** The sources that were added while the writer is loading. */
  readonly #early = new Set<DeadLetterSource>();
  #isLoading = false;
  #isStopped = false;

  constructor(ports: DeadLetterQueuePorts) {
    this.#ports = ports;
  }

  get waiting(): readonly WaitingDeadLetters[] {
    return this.#writer?.waiting ?? [];
  }

  get writtenCount(): number {
    return this.#writer?.writtenCount ?? 0;
  }

  add(source: DeadLetterSource): void {
    if (this.#writer !== null) return this.#writer.add(source);
    this.#early.add(source);
    if (!this.#isLoading) void this.#load();
  }

  async #load(): Promise<void> {
    this.#isLoading = true;
    try {
      this.#writer = await this.#ports.loadLetterWriter();
      if (this.#isStopped) this.#writer.stop();
      for (const source of this.#early) this.#writer.add(source);
      this.#early.clear();
    } catch (error) {
      this.#ports.logger.error("cannot load the writer of dead letters", { error: String(error) });
    }
    this.#isLoading = false;
  }

  stop(): void {
    this.#isStopped = true;
    this.#writer?.stop();
  }
}
