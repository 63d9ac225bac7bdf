import { FORGET_PRODUCERS_EPOCH, readEndMarker } from "#protocol/records/end-marker.ts";
import { BatchRewrite as Original } from "../../../broker/storage/compaction/batch-rewrite.ts";

export * from "../../../broker/storage/compaction/batch-rewrite.ts";

type Arguments = ConstructorParameters<typeof Original>;

export class BatchRewrite extends Original {
  readonly #writer: Arguments[1]["writer"];

  constructor(job: Arguments[0], to: Arguments[1]) {
    super(job, to);
    this.#writer = to.writer;
  }

  override take(batch: Uint8Array): void {
    if (readEndMarker(batch, 0)?.coordinatorEpoch !== FORGET_PRODUCERS_EPOCH) return super.take(batch);
    this.hasChanged = true;
    this.#writer.addGap(batch);
  }
}
