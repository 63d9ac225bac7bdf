import type { Offset } from "#base/ids.ts";
import { AbortedTransactions as Original } from "../../../broker/storage/producers/aborted-transactions.ts";

export * from "../../../broker/storage/producers/aborted-transactions.ts";

export class AbortedTransactions extends Original {
  override inMemory(...[from, end]: Parameters<Original["inMemory"]>) {
    return super.inMemory(from, () => (end() - from) as Offset);
  }
}
