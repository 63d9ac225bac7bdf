import type * as original from "../../../broker/storage/recovery/tail-rewrite.ts";

export const rewriteTail: typeof original.rewriteTail = async (folder, segments) => {
  for (const { path, isEmpty } of segments) {
    if (!isEmpty) await folder.shared.files.useExisting(path, (file) => file.sync());
  }
};

export const rewriteBytes: typeof original.rewriteBytes = async () => {};
