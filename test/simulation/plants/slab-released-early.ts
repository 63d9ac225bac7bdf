import type { Lease } from "#base/slab-pool.ts";
import { type Droppable, TailBudget as Original } from "../../../broker/storage/write/tail-budget.ts";

export class TailBudget extends Original {
  override hold(chunk: Droppable & { readonly lease?: Lease | null }): void {
    super.hold(chunk);
    chunk.lease?.release();
  }
}
