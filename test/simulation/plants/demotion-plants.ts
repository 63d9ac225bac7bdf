import type { InjectedBug } from "./injected-bug.ts";

/** Bugs in the safety rules of demotion. The explorer has the plants for its elections. */
export const demotionBugs: readonly InjectedBug[] = [
  {
    name: "demotion-ignores-isr-floor",
    replaces: "common/contract/demoted-replicas.ts",
    story: "a demoted follower leaves an ISR that needs it",
    needs: "degradation",
  },
  {
    name: "demoted-never-readmitted",
    replaces: "common/contract/demoted-replicas.ts",
    story: "a demoted follower stays out of the ISR after a second failure",
    needs: "degradation",
  },
  {
    name: "demoted-member-not-awaited",
    replaces: "broker/replication/leader/leadership.ts",
    story: "the high watermark ignores a demoted ISR member",
    needs: "degradation",
  },
  {
    name: "demotes-under-overload",
    replaces: "controller/machine/demotion/verdict.ts",
    story: "the slowest broker is demoted although all brokers are slow",
    needs: "degradation",
  },
  {
    name: "demotes-busy-leader",
    replaces: "controller/machine/demotion/saturation.ts",
    story: "a leader that waits behind its own traffic is demoted",
    needs: "degradation",
  },
  {
    name: "forces-useless-election",
    replaces: "controller/machine/demotion/demoted-rows.ts",
    story: "an election is forced although commits still wait for the demoted broker",
    needs: "degradation",
  },
  {
    name: "ultimatum-ignored",
    replaces: "broker/replication/leader/hand-over.ts",
    story: "a demoted leader abandons a hand-over that could finish, so an election is forced",
    needs: "degradation",
  },
];
