import type { Offset } from "#base/ids.ts";
import { SavedStart as Original } from "../../../broker/replication/saved-start.ts";

export class SavedStart extends Original {
  override get stored(): Offset {
    return Number.MAX_SAFE_INTEGER as Offset;
  }

  override save(done: () => void): void {
    done();
  }
}
