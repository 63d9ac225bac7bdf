import { BackgroundSync as Original, type UnsyncedLog } from "../../../broker/storage/write/background-sync.ts";

export * from "../../../broker/storage/write/background-sync.ts";

export class BackgroundSync extends Original {
  override onSyncEnd(log: UnsyncedLog): void {
    this.remove(log);
  }
}
