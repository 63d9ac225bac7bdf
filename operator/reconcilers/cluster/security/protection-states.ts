import { type ObjectName, objectNameOf } from "../../../ports/kubernetes.ts";
import { clusterIn } from "../../../specs/custom-resources.ts";
import { namesOf } from "../../../specs/naming.ts";
import { isEnforced, lostProtections, PROTECTIONS, type ProtectionName } from "../../../specs/protection.ts";
import { removedProtections } from "../../../specs/security-record.ts";
import type { Caches } from "../../caches.ts";
import { recordOf } from "../../recorded-security.ts";
import { brokerPodOf } from "../observation/pods.ts";
import { runningProtectionOf } from "./running-protection.ts";

export interface ProtectionState {
  readonly cluster: ObjectName;
  readonly protection: ProtectionName;
  readonly isEnforced: boolean;
  /** The spec has lost it without an explicit instruction, and a broker runs without it. */
  readonly isLost: boolean;
}

/** Each protection of each Cluster that has a broker with a known configuration. */
export function* protectionStates(caches: Caches): Generator<ProtectionState> {
  for (const cluster of caches.clusters.list().flatMap((read) => clusterIn(read) ?? [])) {
    const name = objectNameOf(cluster);
    const { groups } = runningProtectionOf({
      pods: caches.of("Pod", name).flatMap((pod) => brokerPodOf(pod) ?? []),
      configMap: caches.get("ConfigMap", { ...name, name: namesOf(name.name).configMap }),
      statefulSet: null,
    });
    const running = groups.flatMap(({ protection }) => protection ?? []);
    if (running.length === 0) continue;
    const before = recordOf(caches, cluster)?.protection;
    const isRemoved = before !== undefined && removedProtections(before, cluster).length > 0;
    const lost = isRemoved ? running.flatMap((after) => lostProtections({ before, after })) : [];
    for (const protection of PROTECTIONS) {
      yield {
        cluster: name,
        protection,
        isEnforced: running.every((one) => isEnforced(one, protection)),
        isLost: lost.some((one) => one.name === protection),
      };
    }
  }
}
