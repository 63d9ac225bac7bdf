import { RemoteRetention as Original } from "../../../broker/tiering/cleanup/remote-retention.ts";

export class RemoteRetention extends Original {
  constructor(...[term, onAgreed]: ConstructorParameters<typeof Original>) {
    const load: typeof term.context.manifests.load = async (replica) => {
      const manifest = await term.context.manifests.load(replica);
      const doubled = manifest?.segments.map((segment) => ({ ...segment, sizeBytes: 2 * segment.sizeBytes })) ?? [];
      return manifest && { ...manifest, segments: doubled };
    };
    const context = { ...term.context, manifests: { load } };
    super(new Proxy(term, { get: (_, name) => (name === "context" ? context : bound(term, name)) }), onAgreed);
  }
}

function bound(target: object, name: string | symbol): unknown {
  const value: unknown = Reflect.get(target, name);
  return typeof value === "function" ? value.bind(target) : value;
}
