/*
 * node bench/main.ts backup [PART...]
 * Measures backup and restore. bench/README.md describes the method.
 */
import { commandOf, type Parts, positive, runParts } from "../tiering/run-parts.ts";
import { requiredJars } from "../../test/harness/systems/jars.ts";
import { javaClient } from "../workloads/client.ts";
import type { Sizes } from "./backed-up.ts";
import { measureCommits } from "./commits.ts";
import { measureLoss } from "./loss.ts";
import { measureProduce } from "./produce.ts";
import { measureRestore } from "./restore.ts";

const PARTS: Parts<Sizes> = {
  loss: measureLoss,
  restore: (sizes) => measureRestore(sizes, 100),
  "restore-1000": (sizes) => measureRestore(sizes, 1000),
  produce: async (sizes) => measureProduce(sizes, javaClient(await requiredJars())),
  commit: measureCommits,
};

const command = commandOf("make bench-backup", PARTS)
  .option("--history <GB>", "restore this much history; needs five times as much disk space", positive, 10)
  .parse();
const { rounds, seconds, history } = command.opts<Record<"rounds" | "seconds" | "history", number>>();
await runParts(command, PARTS, { rounds: Math.ceil(rounds), windowMs: seconds * 1000, historyBytes: history * 1e9 });
