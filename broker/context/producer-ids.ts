import type { ControllerCalls } from "./controller-calls.ts";

/**
 * Ids of idempotent producers. The controller hands out blocks of ids, each only once. When the broker stops, the rest
 * of its block stays unused.
 */
export class ProducerIds {
  readonly #controller: ControllerCalls;
  #next = 0;
  #end = 0;
  #refill: Promise<boolean> | null = null;

  constructor(controller: ControllerCalls) {
    this.#controller = controller;
  }

  /** Null when the broker needs another block, and there is no controller. */
  async take(): Promise<number | null> {
    while (this.#next === this.#end) {
      this.#refill ??= this.#ask();
      if (!(await this.#refill)) return null;
    }
    return this.#next++;
  }

  async #ask(): Promise<boolean> {
    try {
      const response = await this.#controller.admin({ kind: "allocateProducerIds" });
      if (response.kind !== "allocateProducerIds" || response.count <= 0) return false;
      this.#next = response.first;
      this.#end = response.first + response.count;
      return true;
    } finally {
      this.#refill = null;
    }
  }
}
