import { deleteSubject as original } from "../../../broker/registry/deletion.ts";
import { remove } from "../../../broker/registry/entries.ts";

export * from "../../../broker/registry/deletion.ts";

export const deleteSubject: typeof original = (execution, request) => {
  const { body, changes = [] } = original(execution, request);
  return { body, changes: changes.map((change) => (change.entry?.kind === "retired" ? remove(change.entry) : change)) };
};
