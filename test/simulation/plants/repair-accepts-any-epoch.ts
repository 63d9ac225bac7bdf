import { NO_EPOCH } from "#base/ids.ts";
import { SourceCursor as Original } from "../../../broker/storage/repair/source-cursor.ts";
import type { Source } from "../../../broker/storage/repair/supply.ts";

export * from "../../../broker/storage/repair/source-cursor.ts";

const EPOCH_LOW_BYTE = 15;

/** A replica with other records at the damaged offsets is rare, so every source appears to be one. */
const diverged =
  (source: Source): Source =>
  async (request) => {
    const supply = await source(request);
    if (supply?.kind !== "batches") return supply;
    return {
      ...supply,
      batches: supply.batches.map((batch) => batch.with(EPOCH_LOW_BYTE, batch[EPOCH_LOW_BYTE]! ^ 1)),
    };
  };

export class SourceCursor extends Original {
  constructor(...[source, receiver, options]: ConstructorParameters<typeof Original>) {
    super(diverged(source), { ...receiver, epochAt: () => NO_EPOCH }, options);
  }
}
