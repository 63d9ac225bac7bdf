import { encodeManifest } from "../../../broker/remote/format/manifest-codec.ts";
import { bodyOf } from "../../../broker/remote/format/object-body.ts";
import type { putAndConfirm as original } from "../../../broker/tiering/upload/fencing.ts";

export * from "../../../broker/tiering/upload/fencing.ts";

export const putAndConfirm: typeof original = async ({ context, replica }, manifest) => {
  await context.store.put(context.keys.manifest(replica, manifest.id), bodyOf(encodeManifest(manifest)));
};
