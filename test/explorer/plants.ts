import { registerHooks } from "node:module";
import type { SMALL } from "./bounds.ts";
import type { Property } from "./properties.ts";

/** A bug that is injected into the product's source, to show that a search detects it. */
export interface Plant {
  readonly file: string;
  readonly edit: readonly [original: string, replacement: string];
  readonly search: keyof typeof SMALL | "walks";
  readonly violates: Property;
}

export const PLANTS: Readonly<Record<string, Plant>> = {
  "removed-copy-ignored": {
    file: "controller/machine/surplus-copies.ts",
    edit: ["isAlive(state, id) || mayBeAwaited(row, id)", "false"],
    search: "removals",
    violates: "kept",
  },
  "removed-copy-not-awaited": {
    file: "controller/machine/surplus-copies.ts",
    edit: ["|| mayBeAwaited(row, id)", ""],
    search: "removals",
    violates: "kept",
  },
  "deleted-by-offset": {
    file: "broker/replication/discard-rule.ts",
    edit: ["lowerOffset(deletedEnd, survivedEnd)", "deletedEnd"],
    search: "deletions",
    violates: "exportable",
  },
  "rebooted-replica-stays-eligible": {
    file: "controller/machine/restart.ts",
    edit: ["|| row.synced ?", "|| true ?"],
    search: "gaps",
    violates: "reported",
  },
  "earliest-epoch-wins": {
    file: "controller/machine/log-comparison/log-order.ts",
    edit: ["if (hasRecords(a) && hasRecords(b)) return a.lastEpoch - b.lastEpoch", "return b.lastEpoch - a.lastEpoch"],
    search: "removals",
    violates: "kept",
  },
  "crashed-replica-leads": {
    file: "controller/machine/decide/broker-registered.ts",
    edit: ["if (!hasStoppedCleanly(known, registration) &&", "if (false &&"],
    search: "lost-ends",
    violates: "kept",
  },
  "forced-election-is-clean": {
    file: "controller/machine/log-comparison/election.ts",
    edit: [
      "const next = isCleanElection(findings)",
      'const next = wait.reason !== "UncleanShutdown" || isCleanElection(findings)',
    ],
    search: "deletions",
    violates: "reported",
  },
  "missed-deletion-ignored": {
    file: "controller/machine/log-comparison/election.ts",
    edit: ["if (logStart <= (best.logStart ?? FIRST_OFFSET))", "if (true)"],
    search: "emptied-logs",
    violates: "deleted",
  },
  "last-deleted-record-ignored": {
    file: "controller/machine/log-comparison/election.ts",
    edit: ["mayHaveLoss ? ends", "false ? ends"],
    search: "deletions-after-recovery",
    violates: "deleted",
  },
  "loss-check-ignores-returned-log": {
    file: "controller/machine/log-comparison/loss-check.ts",
    edit: ["|| !confirms(returned, { elected })", ""],
    search: "tears",
    violates: "disclosed",
  },
  "emptied-leader-resigns": {
    file: "broker/replication/damage/conflict-verdict.ts",
    edit: [
      "const hasOthers =",
      'if (leader.logStart > 0 && leader.logStart === leader.highWatermark) return "resigned"; const hasOthers =',
    ],
    search: "deletions",
    violates: "replaced",
  },
  "high-watermark-bounds-commits": {
    file: "broker/replication/discard-rule.ts",
    edit: ["precedesLoss ? to :", "false ? to :"],
    search: "gaps",
    violates: "exportable",
  },
  "follower-keeps-divergent-end": {
    file: "broker/replication/follower/truncation.ts",
    edit: ["ownEnd.endOffset < leaderEnd.endOffset ?", "true ?"],
    search: "deletions",
    violates: "available",
  },
  "proposed-member-not-awaited": {
    file: "broker/replication/leader/high-watermark.ts",
    edit: ["= maximalIsr(state)", "= state.isr"],
    search: "delays",
    violates: "kept",
  },
  "emptied-follower-not-counted": {
    file: "broker/replication/leader/progress.ts",
    edit: ["(ack.lastEpoch === -1) return true", "(ack.lastEpoch === -1) return ack.logEnd <= context.copyStart"],
    search: "walks",
    violates: "available",
  },
  "demotion-leaves-one-copy": {
    file: "common/contract/demoted-replicas.ts",
    edit: ["Math.max(minIsr, 2)", "minIsr"],
    search: "demoted-pair",
    violates: "redundant",
  },
  "demotion-elects-uncompared": {
    file: "controller/machine/decide/demotion-steps.ts",
    edit: ["partitionOf(state, stuck);", "{ ...partitionOf(state, stuck), uncompared: [] };"],
    search: "demoted-elr",
    violates: "redundant",
  },
  "demotion-elects-out-of-sync": {
    file: "controller/machine/decide/demotion-steps.ts",
    edit: [
      "const inSync = successors.get(row);",
      "const inSync = row.replicas.find((id) => id !== broker); " +
        "if (isAvailable(state, inSync)) " +
        "return rowChanges(state, { ...row, isr: row.replicas }, withSuccessor(inSync));",
    ],
    search: "demoted-pair",
    violates: "redundant",
  },
  "demoted-replica-not-readmitted": {
    file: "common/contract/demoted-replicas.ts",
    edit: [
      "&& !needsDemotedReplicas(row, brokerOf)",
      "&& !(row.isr.includes(broker) && needsDemotedReplicas(row, brokerOf))",
    ],
    search: "demoted-pair",
    violates: "available",
  },
};

/** It would stop some plants before the explorer's properties can. */
const WITHOUT_GROUNDS_CHECK: Edit = {
  file: "controller/machine/next-row/grounds.ts",
  edit: ["if (violated === undefined)", "if (true)"],
};

type Edit = Pick<Plant, "file" | "edit">;

/** To be called before the product is imported. The import fails if the edit no longer applies. */
export function inject(plant: Plant): void {
  editOnImport(plant);
  editOnImport(WITHOUT_GROUNDS_CHECK);
}

function editOnImport({ file, edit: [original, replacement] }: Edit): void {
  const target = new URL(`../../${file}`, import.meta.url).href;
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (url !== target) return loaded;
      const parts = Buffer.from(loaded.source as Uint8Array)
        .toString()
        .split(original);
      if (parts.length !== 2) throw new Error(`${file} must contain "${original}" once; update the plant`);
      return { ...loaded, source: parts.join(replacement) };
    },
  });
}
