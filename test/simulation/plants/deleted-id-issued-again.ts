import { deleteSubject as original } from "../../../broker/registry/deletion.ts";
import { put, remove } from "../../../broker/registry/entries.ts";

export * from "../../../broker/registry/deletion.ts";

export const deleteSubject: typeof original = (execution, request) => {
  const { body, changes = [] } = original(execution, request);
  const lowered = changes.flatMap((change) => {
    const { entry } = change;
    if (entry?.kind !== "retired") return [change];
    return [remove(entry), put({ kind: "nextId", context: entry.context, nextId: entry.id })];
  });
  return { body, changes: lowered };
};
