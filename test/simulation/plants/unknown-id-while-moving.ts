import { kafkaErrors } from "#base/error-codes.ts";
import { TransactionCoordinator as Original } from "../../../broker/transactions/coordinator.ts";

export * from "../../../broker/transactions/coordinator.ts";

export class TransactionCoordinator extends Original {
  override find(...id: Parameters<Original["find"]>) {
    const found = super.find(...id);
    return found.kind === "refused" ? { ...found, errorCode: kafkaErrors.INVALID_PRODUCER_ID_MAPPING } : found;
  }
}
