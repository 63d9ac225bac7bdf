import type { RemoteSegment } from "../../../broker/remote/format/manifest.ts";
import { ManifestSession as Original } from "../../../broker/tiering/upload/manifest-session.ts";

export class ManifestSession extends Original {
  constructor(...[term, onHole]: ConstructorParameters<typeof Original>) {
    super(term, onHole);
    const { store, keys } = term.context;
    this.release = (segment: Pick<RemoteSegment, "generation" | "name">): void => {
      store.delete([keys.segment(term.replica, segment)]).catch(() => undefined);
    };
  }
}
