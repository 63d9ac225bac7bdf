import { KeyedRecords } from "../coordination/keyed-records.ts";
import { readRecord } from "./entries.ts";
import { RegistryState } from "./registry-state.ts";

/** The state that results from replaying `__tidemark_schemas`. */
export class StoredRegistry extends KeyedRecords {
  readonly state = new RegistryState();
  /** The number of records with a key, including those of another application. */
  recordCount = 0;
  foreignCount = 0;

  override get memoryBytes(): number {
    return this.state.memoryBytes;
  }

  /** The log has records, and no registry wrote any of them. */
  get isForeign(): boolean {
    return this.foreignCount > 0 && this.foreignCount === this.recordCount;
  }

  get hasNewerRecords(): boolean {
    return this.unread.values().some((record) => readRecord(record) === "newer");
  }

  protected override applyRecord(key: Uint8Array, value: Uint8Array | null): boolean {
    const change = readRecord({ key, value });
    this.recordCount++;
    if (change === "foreign") this.foreignCount++;
    if (typeof change === "string") return false;
    this.state.apply(change);
    return true;
  }
}
