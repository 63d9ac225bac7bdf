import { TransactionPause as Original } from "../../../broker/backup/points/transaction-pause.ts";

export * from "../../../broker/backup/points/transaction-pause.ts";

export class TransactionPause extends Original {
  constructor(...parts: ConstructorParameters<typeof Original>) {
    super(...parts);
    this.end();
  }

  override get isIntact(): boolean {
    return true;
  }
}
