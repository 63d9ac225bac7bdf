import { TruncationGuard as Original } from "../../../broker/replication/truncation-guard.ts";

export class TruncationGuard extends Original {
  override mayTruncate(): boolean {
    return true;
  }
}
