import { CERTIFICATES_ANNOTATION } from "../../../specs/naming.ts";
import { trustOf } from "../../../specs/listener-certificates.ts";
import { type Action, apply, podIdentity } from "./actions.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";

/**
 * The ConfigMap that clients mount; and a note on each pod that has yet to get the newest certificates. The kubelet
 * brings them a minute later otherwise, or at once when the pod changes.
 */
export function certificateActions({ cluster, certificates, pods }: ClusterObserved): Action[] {
  const { version, trust } = certificates;
  const late = version === null ? [] : pods.filter((pod) => !pod.isTerminating && pod.certificates !== version);
  return [
    ...(trust === "" ? [] : [apply(trustOf(cluster, trust))]),
    ...late.map(
      (pod): Action => ({
        kind: "patch",
        key: `certificates of ${pod.name}`,
        object: podIdentity(cluster, pod),
        patch: { metadata: { annotations: { [CERTIFICATES_ANNOTATION]: version } } },
      }),
    ),
  ];
}
