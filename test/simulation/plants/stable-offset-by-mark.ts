import { NO_OFFSET, type Offset } from "#base/ids.ts";
import { OpenTransactions as Original } from "../../../broker/storage/producers/open-transactions-state.ts";

export class OpenTransactions extends Original {
  override firstUnstable(): Offset {
    return NO_OFFSET;
  }
}
