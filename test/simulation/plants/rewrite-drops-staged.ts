import { OffsetsState as Original } from "../../../broker/groups/offsets/offsets-state.ts";

export class OffsetsState extends Original {
  override get heldFrom(): number {
    return Number.POSITIVE_INFINITY;
  }

  override get neededFrom(): number {
    return Number.POSITIVE_INFINITY;
  }
}
