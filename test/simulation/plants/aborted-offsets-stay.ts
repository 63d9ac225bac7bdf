import { OffsetsState as Original } from "../../../broker/groups/offsets/offsets-state.ts";

export * from "../../../broker/groups/offsets/offsets-state.ts";

export class OffsetsState extends Original {
  override end(...[transaction, outcome]: Parameters<Original["end"]>) {
    return outcome.isCommit ? super.end(transaction, outcome) : new Set<string>();
  }
}
