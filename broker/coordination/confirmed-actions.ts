import type { Deadlines } from "../replication/deadlines.ts";

/** A leader check fails at once if the replica has stopped leading, and the coordinator ends only later. */
const RETRY_MS = 250;

export interface ConfirmationPorts {
  readonly deadlines: Deadlines;
  /** Calls `done` with 0 if no other broker was the coordinator at the time of the call. */
  whenNewest(done: (errorCode: number) => void): void;
  hasEnded(): boolean;
}

/** Defers actions until a leader check succeeds (docs/adr/0029). They share one check, however many are waiting. */
export class ConfirmedActions {
  readonly #ports: ConfirmationPorts;
  readonly #waiting: (() => void)[] = [];

  constructor(ports: ConfirmationPorts) {
    this.#ports = ports;
  }

  /** Calls `act` after a check that started after this call, or never if the coordinator ends first. */
  add(act: () => void): void {
    if (this.#waiting.push(act) === 1) this.#check();
  }

  #check(): void {
    const count = this.#waiting.length;
    this.#ports.whenNewest((errorCode) => {
      if (this.#ports.hasEnded()) return;
      if (errorCode !== 0) return void this.#ports.deadlines.after(RETRY_MS, () => this.#check());
      const confirmed = this.#waiting.splice(0, count);
      if (this.#waiting.length > 0) this.#check();
      for (const act of confirmed) act();
    });
  }
}
