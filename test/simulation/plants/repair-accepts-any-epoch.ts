import { NO_EPOCH } from "#base/ids.ts";
import { SourceCursor as Original } from "../../../broker/storage/repair/source-cursor.ts";

export class SourceCursor extends Original {
  constructor(...[source, receiver, options]: ConstructorParameters<typeof Original>) {
    super(source, { ...receiver, epochAt: () => NO_EPOCH }, options);
  }
}
