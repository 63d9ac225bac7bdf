/*
 * node test/soak/retainers-main.ts FILE.heapsnapshot
 * Prints the bytes of each retainer as JSON, the largest first.
 */
import { readFileSync } from "node:fs";
import { type HeapSnapshot, sizesByRetainer } from "./retainers.ts";

const sizes = sizesByRetainer(JSON.parse(readFileSync(process.argv[2]!, "utf8")) as HeapSnapshot);
const largestFirst = [...sizes].sort(([, a], [, b]) => b - a);
process.stdout.write(`${JSON.stringify(Object.fromEntries(largestFirst), null, 2)}\n`);
