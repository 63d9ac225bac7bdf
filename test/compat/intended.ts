import type { Intended } from "./surface.ts";

/**
 * Changes of what was released that were meant. `name` and `what` are the line that `make compat` prints, cut after the
 * name; `reason` says why whoever relied on it is better off. An entry that is not true any more fails, too.
 */
export const intended: readonly Intended[] = [
  {
    name: ".Values.resources.limits.memory default",
    what: 'was "160Mi", is "320Mi"',
    reason: "With 160Mi the operator ended at about 10,000 partitions, and every Cluster's controller with it.",
  },
  {
    name: ".Values.resources.requests.cpu default",
    what: 'was "50m", is "250m"',
    reason: "With 50m the operator got too little CPU time on a busy node to renew its Lease and answer its probes.",
  },
  {
    name: ".Values.monitoring.prometheusRule.runbooks default",
    what: 'was "https://github.com/tidemark/tidemark/blob/main/docs/runbooks", is ""',
    reason: "Nothing is at that address: the links of alerts led nowhere. They name the runbook's file instead.",
  },
  {
    name: ".Values.monitoring.prometheusRule.runbooks",
    what: "now demands ^(https?://.*[^/])?$",
    reason: "It takes every address that it took, and none, too.",
  },
  ...["name", "type"].map((field) => ({
    name: `Cluster v1alpha1.spec.listeners[].${field} default`,
    what: "is gone",
    reason:
      "It counts as before where it is left out, and is not written into the object: kubectl and Argo CD found the " +
      "list changed for ever.",
  })),
];
