import { WalLink as Original } from "../../../broker/storage/wal/wal-link.ts";

export class WalLink extends Original {
  override async endEntries(): Promise<void> {
    this.bypass();
  }
}
