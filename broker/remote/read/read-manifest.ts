import type { ManifestId } from "../../storage/remote/remote-state.ts";
import type { Manifest } from "../format/manifest.ts";
import { isSameManifest, type PartitionRef } from "../format/object-keys.ts";
import type { ManifestCache } from "./manifest-cache.ts";

/** A download may be damaged while the object is intact, and a leader that gives up on a manifest loses its entries. */
const ATTEMPTS = 3;

/** Exactly this manifest, from the cache or the store. Rejects with ObjectStoreError. */
export async function readManifest(
  { context, replica }: { readonly context: { manifests: ManifestCache }; readonly replica: PartitionRef },
  id: ManifestId,
): Promise<Manifest | "missing" | "damaged"> {
  const cached = context.manifests.peek(replica);
  if (cached !== null && isSameManifest(cached.id, id)) return cached;
  for (let attempt = 1; ; attempt++) {
    const manifest = await context.manifests.get(replica, id);
    if (manifest !== "damaged" || attempt === ATTEMPTS) return manifest;
  }
}
