import { StandingRecords as Original } from "../../../broker/groups/standing-records.ts";

export class StandingRecords extends Original {
  override get firstPlace(): number {
    return Number.POSITIVE_INFINITY;
  }

  override *movable(): ReturnType<Original["movable"]> {}
}
