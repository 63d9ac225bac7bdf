import { NO_OFFSET } from "#base/ids.ts";
import { ProducerStates as Original } from "../../../broker/storage/producers/producer-state.ts";

export * from "../../../broker/storage/producers/producer-state.ts";

export class ProducerStates extends Original {
  static override restored(...[stored, nowMs]: Parameters<typeof Original.restored>) {
    const closed = Array.from(stored, (producer) => ({ ...producer, openSince: NO_OFFSET }));
    return Original.restored(closed, nowMs);
  }
}
