import type { Session } from "./session.ts";

interface Comparison {
  readonly name: string;
  readonly kafka: Session;
  readonly tidemark: Session;
  /** The reason for each step that must differ. */
  readonly differences: Readonly<Record<string, string>>;
}

export const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Prints the comparison, and returns whether it is as expected. */
export function judge({ name, kafka, tidemark, differences }: Comparison, isVerbose: boolean): boolean {
  const counts = { same: 0, intended: 0, UNEXPECTED: 0 };
  for (const step of new Set([...kafka.answers.keys(), ...tidemark.answers.keys(), ...Object.keys(differences)])) {
    const [theirs, ours, reason] = [kafka.answers.get(step), tidemark.answers.get(step), differences[step]];
    const expected = reason === undefined ? "same" : "intended";
    const verdict = (theirs === ours) === (expected === "same") ? expected : "UNEXPECTED";
    counts[verdict]++;
    if (verdict === "same" && isVerbose) print(`same: ${step}: ${JSON.stringify(ours)}`);
    if (verdict === "same") continue;
    print(`${verdict}: ${step}${reason === undefined ? "" : ` (${reason})`}`);
    print(`  Kafka    ${JSON.stringify(theirs)}\n  Tidemark ${JSON.stringify(ours)}`);
  }
  for (const what of kafka.failures) print(`FAILED: Kafka timed out before ${what}`);
  for (const what of tidemark.failures) print(`FAILED: Tidemark timed out before ${what}`);
  print(`${name}: ${counts.same} equal answers, ${counts.intended} intended differences, ${counts.UNEXPECTED} others`);
  return counts.UNEXPECTED + kafka.failures.length + tidemark.failures.length === 0;
}
