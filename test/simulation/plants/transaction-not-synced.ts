import { TransactionSync as Original } from "../../../broker/transactions/transaction-sync.ts";

export class TransactionSync extends Original {
  override isRequired(): boolean {
    return false;
  }
}
