import type { MetadataRows, TopicRow } from "#contract/rows.ts";

/** A component that follows the broker's life cycle. */
export interface Service {
  /** The data directory is recovered. */
  start?(): void;
  /** The metadata has changed. The arguments are the fields of `ImageChange`. */
  onRows?(rows: MetadataRows, unmentioned: readonly TopicRow[]): void;
  /** The broker has registered, and its metadata is current. Earlier messages to the controller may be lost. */
  onSession?(): void;
  /** The broker shuts down or has failed. The service starts no more work, and neither waits nor writes. */
  stop?(): void;
  /** Follows `stop` in a shutdown: waits for work in progress, and stores what the next process needs. */
  close?(): Promise<void>;
}

/** Passes events to services in the order of their list. They stop and close in reverse order. */
export class Services implements Service {
  readonly #list: readonly Service[];
  #isStopped = false;

  /** @param list  has null for a feature that is off */
  constructor(list: readonly (Service | null)[]) {
    this.#list = list.filter((service) => service !== null);
  }

  start(): void {
    for (const service of this.#list) if (!this.#isStopped) service.start?.();
  }

  onRows(rows: MetadataRows, unmentioned: readonly TopicRow[] = []): void {
    for (const service of this.#list) if (!this.#isStopped) service.onRows?.(rows, unmentioned);
  }

  onSession(): void {
    for (const service of this.#list) if (!this.#isStopped) service.onSession?.();
  }

  /** Stops every service once, even if one of them throws. It then throws the first error. */
  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    const errors: unknown[] = [];
    for (const service of this.#list.toReversed()) {
      try {
        service.stop?.();
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length > 0) throw errors[0];
  }

  async close(): Promise<void> {
    this.stop();
    for (const service of this.#list.toReversed()) await service.close?.();
  }
}
