import { AbortedTransactions as Original } from "../../../broker/storage/producers/aborted-transactions.ts";

export * from "../../../broker/storage/producers/aborted-transactions.ts";

export class AbortedTransactions extends Original {
  override between(...[from, to]: Parameters<Original["between"]>) {
    return Promise.resolve(this.inMemory(from, () => to) ?? []);
  }
}
