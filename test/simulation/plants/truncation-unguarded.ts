import { TruncationGuard as Original } from "../../../broker/replication/follower/truncation-guard.ts";

export class TruncationGuard extends Original {
  override mayTruncate(): boolean {
    return true;
  }
}
