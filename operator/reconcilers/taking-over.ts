import type { ClusterControls } from "../ports/cluster-control.ts";
import type { ClusterResource } from "../specs/custom-resources.ts";
import { clusterNameOf, type Referring } from "./cluster-reference.ts";
import type { StatusWriter } from "./status-writer.ts";

/**
 * Until the cluster's controller has started here, or once it has moved to another operator, the old status of a Topic
 * or User stays.
 */
export function isTakingOver(
  resource: Referring & { readonly status?: { readonly conditions?: unknown } },
  at: { cluster: ClusterResource | null; isDecided: boolean; controls: ClusterControls; writer: StatusWriter },
): boolean {
  if (at.isDecided || at.cluster === null || resource.status?.conditions === undefined) return false;
  const condition = at.controls.get(clusterNameOf(resource))?.condition;
  if (condition === "ended") return true;
  return !at.writer.hasWritten && (condition === undefined || condition === "starting");
}
