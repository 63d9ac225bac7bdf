import type { Offset } from "#base/ids.ts";
import { ProducerStates as Original } from "../../../broker/storage/producers/producer-state.ts";

export * from "../../../broker/storage/producers/producer-state.ts";

export class ProducerStates extends Original {
  override check(...batch: Parameters<Original["check"]>) {
    const checked = super.check(...batch);
    return checked.kind === "duplicate" ? { ...checked, baseOffset: 0 as Offset } : checked;
  }
}
