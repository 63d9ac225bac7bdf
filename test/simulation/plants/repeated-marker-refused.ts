import { kafkaErrors } from "#base/error-codes.ts";
import { ProducerStates as Original } from "../../../broker/storage/producers/producer-state.ts";

export * from "../../../broker/storage/producers/producer-state.ts";

export class ProducerStates extends Original {
  override checkEnd(...[end, version]: Parameters<Original["checkEnd"]>) {
    const known = [...this.describe()].find(({ producerId }) => producerId === end.producerId);
    const isRepeated = version === 2 && known?.epoch === end.producerEpoch;
    return isRepeated ? kafkaErrors.TRANSACTION_COORDINATOR_FENCED : super.checkEnd(end, version);
  }
}
