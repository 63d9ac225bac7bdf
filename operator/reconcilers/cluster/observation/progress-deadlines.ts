import { namesOf } from "../../../specs/naming.ts";
import { conditionOf } from "../../conditions.ts";
import { replicasOf } from "../plans/stateful-set-plan.ts";
import { amount } from "../plans/storage-plan.ts";
import { idsBetween } from "../volumes/replacement-step.ts";
import type { ClusterObserved } from "./cluster-observed.ts";

/** Cloud providers expand a disk within a few minutes. */
const VOLUME_CHANGE_MS = 600_000;
/** The StatefulSet controller creates a pod at once, unless a quota or an admission policy rejects it. */
const POD_CREATION_MS = 120_000;

type Sources = Pick<ClusterObserved, "cluster" | "statefulSet" | "pods" | "claims" | "unread">;

interface Wait {
  /** Of the PVC or pod. */
  readonly name: string;
  /** Any progress changes it. */
  readonly state: string;
  readonly limitMs: number;
}

/**
 * Times the steps for which Kubernetes records neither a start nor a failure in the object. For example,
 * external-resizer sets no condition on a PVC while its calls time out.
 */
export class ProgressDeadlines {
  /** By the name and state of a wait. Null before the first observation. */
  #deadlinesMs: ReadonlyMap<string, number> | null = null;

  /** @returns the names of the PVCs and pods that are overdue. */
  observe(sources: Sources, nowMs: number): Set<string> {
    // The deadlines that have passed for the previous operator stay passed.
    const stalled = this.#deadlinesMs === null ? conditionOf(sources.cluster, "Stalled") : undefined;
    const reported = stalled?.status === "True" ? stalled.message.split(/[\s,.]+/) : [];
    const deadlinesMs = new Map<string, number>();
    const overdue = new Set<string>();
    for (const { name, state, limitMs } of [...volumeWaits(sources), ...podWaits(sources)]) {
      const key = `${name} ${state}`;
      const deadlineMs = this.#deadlinesMs?.get(key) ?? nowMs + (reported.includes(name) ? 0 : limitMs);
      deadlinesMs.set(key, deadlineMs);
      if (nowMs >= deadlineMs) overdue.add(name);
    }
    this.#deadlinesMs = deadlinesMs;
    return overdue;
  }
}

function volumeWaits({ cluster, claims }: Sources): Wait[] {
  const wantedAttributes = cluster.spec.storage?.volumeAttributesClass;
  return claims.flatMap(({ name, uid, isPending, requested, capacity, awaitsFileSystem, attributes }) => {
    const isModifying = wantedAttributes !== undefined && wantedAttributes !== attributes?.current;
    if (isPending || (amount(capacity) >= amount(requested) && !isModifying)) return [];
    const state = [uid, requested, capacity, awaitsFileSystem, wantedAttributes, attributes?.state].join();
    return { name, state, limitMs: VOLUME_CHANGE_MS };
  });
}

function podWaits({ cluster, statefulSet, pods, unread }: Sources): Wait[] {
  if (unread.has("Pod")) return [];
  const present = new Set(pods.map(({ broker }) => broker));
  const prefix = namesOf(cluster.metadata.name).statefulSet;
  return idsBetween(0, replicasOf(statefulSet) ?? 0)
    .filter((broker) => !present.has(broker))
    .map((broker) => ({ name: `${prefix}-${broker}`, state: "missing", limitMs: POD_CREATION_MS }));
}
