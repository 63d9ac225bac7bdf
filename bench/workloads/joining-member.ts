import { javaArguments, run } from "../systems/jars.ts";
import { bootstrapOf, javaSource } from "./load.ts";
import type { Running } from "../systems/system.ts";

/** A group of KIP-848 that reads a steady produce, and that one more member joins and leaves. */
export interface JoinLoad {
  readonly topic: string;
  readonly partitions: number;
  readonly members: number;
  /** Records a second. */
  readonly rate: number;
  readonly joins: number;
}

/** The longest time from sending a record to the poll that returns it, during one join. */
export interface JoinWaits {
  readonly allMs: number;
  /** At the members that lost no partition. */
  readonly untouchedMs: number;
}

/** Runs JoiningMember to its end. */
export async function measureJoins(jars: string, running: Running, load: JoinLoad): Promise<JoinWaits[]> {
  const args = [bootstrapOf(running), load.topic, load.partitions, load.members, load.rate, load.joins].map(String);
  // The optimising compiler would take a core from the members for the whole run.
  const jvm = [...javaArguments(jars, "1g"), "-XX:TieredStopAtLevel=1"];
  const { status, output } = await run("java", [...jvm, javaSource("JoiningMember"), ...args]);
  if (status !== 0) throw new Error(`JoiningMember failed: ${output.slice(-2000)}`);
  return Array.from(output.matchAll(/^waits (\d+) (\d+)$/gm), ([, all, untouched]) => ({
    allMs: Number(all),
    untouchedMs: Number(untouched),
  }));
}
