import { RunTransactions as Original } from "../../../broker/storage/compaction/run-transactions.ts";

export * from "../../../broker/storage/compaction/run-transactions.ts";

export class RunTransactions extends Original {
  override isAborted(): boolean {
    return false;
  }
}
