import { selected } from "./selector.ts";
import { type Target, tryInput } from "./target.ts";
import { GROUPS } from "./targets.ts";

let targets: readonly Target[] | undefined;

/** Jazzer.js calls this with each input. jazzer.ts names the group. */
export async function fuzz(data: Buffer): Promise<void> {
  targets ??= await GROUPS[process.env["FUZZ_GROUP"] ?? ""]!();
  const { target, input } = selected(targets, data);
  try {
    await tryInput(target, input);
  } catch (error) {
    process.stderr.write(`FAILED ${target.name}\n`);
    throw error;
  }
}
