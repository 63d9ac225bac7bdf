import { TimeLookup as Original } from "../../../broker/remote/read/time-lookup.ts";
import type { ReadReplica } from "../../../broker/remote/read/segment-catalog.ts";

export class TimeLookup<Replica extends ReadReplica> extends Original<Replica> {
  override first(): Promise<null> {
    return Promise.resolve(null);
  }
}
