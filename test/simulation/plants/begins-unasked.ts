import { Verification as Original } from "../../../broker/replication/producers/verification-state.ts";

export * from "../../../broker/replication/producers/verification-state.ts";

export class Verification extends Original {
  override begin(): ReturnType<Original["begin"]> {
    return null;
  }
}
