import { compareNames } from "../../../broker/remote/format/object-keys.ts";
import { listAll } from "../../../broker/remote/store/list-all.ts";
import { type claim as original, rejectRivals } from "../../../broker/tiering/upload/fencing.ts";

export * from "../../../broker/tiering/upload/fencing.ts";

export const claim: typeof original = async (term) => {
  const { context, replica, tiering } = term;
  const listed = await listAll(context, { prefix: context.keys.manifestsPrefix(replica, tiering.generation) });
  rejectRivals(term, listed);
  return listed.filter(({ kind }) => kind === "manifest").sort(compareNames);
};
