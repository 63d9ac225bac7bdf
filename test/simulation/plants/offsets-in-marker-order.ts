import { OffsetsState as Original } from "../../../broker/groups/offsets/offsets-state.ts";

export * from "../../../broker/groups/offsets/offsets-state.ts";

export class OffsetsState extends Original {
  override end(...[transaction, outcome]: Parameters<Original["end"]>) {
    for (const one of outcome.isCommit ? transaction.offsets : []) this.put(one, one.value, one.value.place);
    return super.end(transaction, outcome);
  }
}
