import type { InjectedBug } from "./injected-bug.ts";

const GUARDS = "controller/machine/healing-guards.ts";

/** A bug for each guard and each liveness check of automatic moves. */
export const healingBugs: readonly InjectedBug[] = [
  {
    name: "heals-while-disabled",
    replaces: GUARDS,
    story: "healing starts although it is disabled",
    needs: ["healing", "disabled"],
  },
  {
    name: "heals-while-paused",
    replaces: GUARDS,
    story: "healing starts in a paused Cluster",
    needs: ["healing", "paused"],
  },
  {
    name: "heals-excluded-topic",
    replaces: GUARDS,
    story: "healing moves an excluded topic",
    needs: ["healing", "excluded"],
  },
  {
    name: "heals-with-half-down",
    replaces: GUARDS,
    story: "healing starts while half of the brokers are down",
    needs: ["healing", "halfDown"],
  },
  {
    name: "heals-without-leader",
    replaces: GUARDS,
    story: "healing starts for an offline partition",
    needs: ["healing", "noLeader"],
  },
  {
    name: "heals-manual-move",
    replaces: GUARDS,
    story: "healing changes an administrator's reassignment",
    needs: ["healing", "manualMove"],
  },
  {
    name: "heals-during-restore",
    replaces: GUARDS,
    story: "healing starts during a restore",
    needs: ["healing", "backup"],
  },
  {
    name: "heals-onto-full-disk",
    replaces: "common/planner/constraints.ts",
    story: "a replica is copied to a disk that is nearly full",
    needs: ["healing", "fullDisk"],
  },
  {
    name: "heals-onto-same-node",
    replaces: "common/planner/constraints.ts",
    story: "healing puts two replicas on one node",
    needs: ["healing", "sharedNode"],
  },
  {
    name: "heals-too-early",
    replaces: "controller/healing/due-replicas.ts",
    story: "the wait for a broker ends a second early",
    needs: ["healing"],
  },
  {
    name: "restart-resets-wait",
    replaces: "controller/healing/replica-waits-state.ts",
    story: "a crash loop postpones healing",
    needs: ["healing"],
  },
  {
    name: "needed-copy-deleted",
    replaces: "common/contract/removed-copies.ts",
    story: "a removed broker deletes its copy while the partition is below min ISR",
    needs: ["healing", "outages"],
  },
  {
    name: "balancing-never-ends",
    replaces: "controller/balancing/proposals.ts",
    story: "balancing runs plans that gain nothing",
    needs: ["healing", "balancing"],
  },
];
