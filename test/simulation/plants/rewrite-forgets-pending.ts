import { PendingOffsets as Original } from "../../../broker/groups/offsets/pending-offsets.ts";

export class PendingOffsets extends Original {
  override has(): boolean {
    return false;
  }
}
