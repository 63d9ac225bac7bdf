import { MarkerStamps as Original } from "../../../broker/replication/producers/marker-stamps-state.ts";

export * from "../../../broker/replication/producers/marker-stamps-state.ts";

export class MarkerStamps extends Original {
  override accept(): boolean {
    return true;
  }
}
