import type { Change } from "../../../controller/machine/changes.ts";
import { Oracle } from "./oracle.ts";

/** Follows only the metadata. The other invariants need to have seen every record from its first write on. */
export class MetadataOracle extends Oracle {
  onChange: (change: Change) => void = () => {};

  override watchVolume(): void {}

  override watchControl(): void {}

  override committed(_version: unknown, changes: readonly Change[]): void {
    for (const change of changes) {
      if (change.kind === "topic") this.facts.topics.set(change.row.topicId, change.row);
      if (change.kind === "partition") this.facts.partition(change.row.topicId, change.row.partition).row = change.row;
      this.onChange(change);
    }
  }
}
