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

/** A released behaviour that was a wrong result, and that `make compat` cannot see. */
export interface Corrected {
  /** Its row in CHANGELOG.md, which says what an affected user has to do. */
  readonly title: string;
  readonly reason: string;
  /** The test of the new behaviour. */
  readonly test: string;
}

export const corrected: readonly Corrected[] = [
  {
    title: "Restores delete nothing",
    reason: "The documented restore deleted every topic.",
    test: "operator/reconcilers/topic/topic-ownership.test.ts",
  },
  {
    title: "Tenants adopt only their own topics",
    reason: "A tenant could change and delete any topic.",
    test: "operator/reconcilers/topic/topic-ownership.test.ts",
  },
  {
    title: "Administrators' quotas take precedence",
    reason: "A tenant could lift its own limits, and act as another principal.",
    test: "operator/reconcilers/user/user-tenants.test.ts",
  },
  {
    title: "Default grants do not overlap",
    reason: "One User could fence another User's producers.",
    test: "operator/reconcilers/user/user-ids.test.ts",
  },
  {
    title: "A data directory has one owner",
    reason: "Two processes overwrote each other's acknowledged records.",
    test: "common/adapters/folder-lock.test.ts",
  },
  {
    title: "Security is removed only on request",
    reason: "A rollback pruned these fields, and the next upgrade opened the Cluster.",
    test: "operator/reconcilers/cluster/plans/hold-plan.test.ts",
  },
  {
    title: "Secured describes the running brokers",
    reason: "They said Secure while plaintext clients read everything.",
    test: "operator/reconcilers/cluster/status/secured-condition.test.ts",
  },
  {
    title: "ACLs that never match are rejected",
    reason: "A Deny ACL could silently deny nobody.",
    test: "cli/access/matchable.test.ts",
  },
  {
    title: "Mapping rules have Java's meaning",
    reason: "Different certificates could become one user, and accepted rules stopped brokers.",
    test: "common/contract/mapping-rule.test.ts",
  },
  {
    title: "The HTTP API accepts what listeners accept",
    reason: "It bypassed the listeners' authentication settings.",
    test: "broker/http/api/caller-credentials.test.ts",
  },
  {
    title: "Requests have limits",
    reason: "One request could stop or stall a broker.",
    test: "test/e2e/limits.test.ts",
  },
  {
    title: "Client state has limits",
    reason: "Enough groups or producer ids killed a broker, and again at each restart.",
    test: "broker/client-state.test.ts",
  },
  {
    title: "Client properties have Java's meaning",
    reason: "Settings were ignored, and Java misread some passwords.",
    test: "common/contract/client-properties.test.ts",
  },
  {
    title: "The CLI prints safe and correct output",
    reason: "Names could control the terminal, and one batch could exhaust memory.",
    test: "cli/terminal/table.test.ts",
  },
  {
    title: "`--command-config` selects its cluster",
    reason: "A directory in the working directory redirected the command, and its credentials, to another cluster.",
    test: "cli/client/broker-access.test.ts",
  },
  {
    title: "JWKS fetches use the proxy",
    reason: "Issuers behind a proxy could not be reached.",
    test: "common/adapters/jwks-fetch.test.ts",
  },
  {
    title: "Lag excludes deleted records",
    reason: "A group could never reach a lag of zero.",
    test: "client/admin/partition-lag.test.ts",
  },
  {
    title: "Rolls wait for clients' DNS caches",
    reason: "Java producers stalled for up to 30 s on the old address of a restarted broker.",
    test: "operator/reconcilers/cluster/listeners/new-addresses.test.ts",
  },
  {
    title: "The operator tolerates a busy node",
    reason: "The Lease flapped, and liveness probes restarted both operators.",
    test: "operator/adapters/kubernetes/lease-election.test.ts",
  },
  {
    title: "A damaged `identity.json` does not change the cluster",
    reason: "One flipped bit or an older copy changed the cluster's id or removed its security.",
    test: "cli/up/damaged-files.test.ts",
  },
  {
    title: "The controller protects its files",
    reason: "A controller went on writing to a deleted journal, and a damaged one could not be recovered.",
    test: "controller/store/file-store.test.ts",
  },
  {
    title: "Followers keep records that their leader lost",
    reason: "A leader whose files had lost their end made healthy replicas truncate committed records.",
    test: "broker/replication/damage/log-conflicts.test.ts",
  },
  {
    title: "startCluster follows its file",
    reason: "It overrode the file, whose Topics then failed.",
    test: "package/start-cluster.test.ts",
  },
];
