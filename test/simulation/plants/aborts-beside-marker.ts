import { SegmentBuilder as Original } from "../../../broker/remote/format/segment-builder.ts";

export * from "../../../broker/remote/format/segment-builder.ts";

export class SegmentBuilder extends Original {
  override finish(...[options]: Parameters<Original["finish"]>) {
    const aborted = options.aborted.filter(({ lastOffset }) => lastOffset < this.endOffset);
    return super.finish({ ...options, aborted });
  }
}
