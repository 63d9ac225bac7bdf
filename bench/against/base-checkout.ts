import { spawnSync } from "node:child_process";
import { releasedCheckout } from "#testing/checkout.ts";
import { root } from "../../test/harness/root.ts";

/** A checkout of `revision`. If this clone lacks the revision, prints `usage` and exits. */
export function baseCheckout(revision: string | undefined, { usage }: { usage: string }): string {
  const name = `${revision ?? ""}^{commit}`;
  const commit = spawnSync("git", ["rev-parse", "--verify", name], { cwd: root, encoding: "utf8" });
  if (commit.status === 0) return releasedCheckout(commit.stdout.trim());
  process.stderr.write(`${usage}\n`);
  process.exit(2);
}
