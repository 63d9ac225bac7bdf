import { type Clock, within } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { type BackupFlushed, FLUSH_MS_MAX, type FlushBackup } from "#contract/backup-control.ts";
import { coordinatingBrokerOf } from "#contract/coordinating-broker.ts";
import type { State } from "../machine/state.ts";

interface FlushLinks {
  state(): State;
  /** False if the broker has no session. */
  send(broker: BrokerId, message: FlushBackup): boolean;
}

/** Has the backup coordinator write a restore point before data is deleted, so that an undo has the last records. */
export class BackupFlushes {
  readonly #ports: { readonly clock: Clock; readonly logger: Logger };
  readonly #waiting = new Map<number, (isCovered: boolean) => void>();
  #calls = 0;

  constructor(ports: { clock: Clock; logger: Logger }) {
    this.#ports = ports;
  }

  /** Resolves within `FLUSH_MS_MAX`, with or without a restore point. */
  async run(links: FlushLinks): Promise<void> {
    const { clock, logger } = this.#ports;
    const { brokers } = links.state();
    const coordinator = coordinatingBrokerOf(brokers.values());
    const call = ++this.#calls;
    const response = new Promise<boolean>((resolve) => this.#waiting.set(call, resolve));
    const isSent = coordinator !== undefined && links.send(coordinator, { type: "flushBackup", call });
    const isCovered = isSent && (await within(clock, FLUSH_MS_MAX, response));
    this.#waiting.delete(call);
    if (isCovered !== true)
      logger.warn("no complete restore point before a deletion; a restore may lack the last records");
  }

  onFlushed({ call, isCovered }: BackupFlushed): void {
    this.#waiting.get(call)?.(isCovered);
  }
}
