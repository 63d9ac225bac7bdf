import { registerHooks } from "node:module";
import { THRESHOLDS } from "./thresholds.ts";

/** How often each threshold was reached. A threshold that was never reached has no entry. */
export type ThresholdCounts = Record<string, number>;

let counts: ThresholdCounts = {};

/** The edited modules call this in place of a threshold's condition. */
export function countThreshold<Result>(name: string, result: Result, isReached: (result: Result) => boolean): Result {
  if (isReached(result)) counts[name] = (counts[name] ?? 0) + 1;
  return result;
}

/** The counts since the last call. */
export function takeThresholdCounts(): ThresholdCounts {
  const taken = counts;
  counts = {};
  return taken;
}

export const describeThresholds = (reached: ThresholdCounts): string =>
  `thresholds reached: ${Object.keys(THRESHOLDS)
    .map((name) => `${name} ${reached[name] ?? 0}`)
    .join(", ")}`;

export function lowered(source: string, name: string): string {
  const { file, constants, condition, isReached = "result" } = THRESHOLDS[name]!;
  const edits: [original: string | RegExp, replacement: string][] = [
    [condition, `countThreshold("${name}", ${condition}, (result) => ${isReached})`],
  ];
  for (const [constant, value] of Object.entries(constants)) {
    edits.push([new RegExp(`const ${constant} = [^;]+`), `const ${constant} = ${value}`]);
  }
  return edits.reduce((text, [original, replacement]) => {
    const parts = text.split(original);
    if (parts.length !== 2) throw new Error(`${file} must contain ${original} once; update the threshold ${name}`);
    return parts.join(replacement);
  }, source);
}

/** Edits the product's modules while they are loaded, so the product needs no options that only tests would set. */
export function lowerThresholds(): void {
  const urlOf = (name: string): string => new URL(`../../../${THRESHOLDS[name]!.file}`, import.meta.url).href;
  const namesByUrl = Map.groupBy(Object.keys(THRESHOLDS), urlOf);
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      const names = namesByUrl.get(url);
      if (names === undefined) return loaded;
      const source = names.reduce(lowered, Buffer.from(loaded.source as Uint8Array).toString());
      // At the end of the file, the import shifts no line number.
      return { ...loaded, source: `${source}import { countThreshold } from ${JSON.stringify(import.meta.url)};` };
    },
  });
}
