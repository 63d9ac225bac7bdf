import { SHIPPED } from "./checks.ts";
import { lineAt, type SourceFile, stripped } from "./source.ts";

const BUILDER = "controller/machine/next-row/";

/** The fields of a PartitionRow, and the files that may set them. `next-row.ts` only keeps or clears a leader. */
const OWNERS: Readonly<Record<string, readonly string[]>> = {
  leader: ["leader.ts", "next-row.ts", "first-row.ts", "epochs.ts"],
  leaderEpoch: ["epochs.ts", "next-row.ts", "first-row.ts"],
  partitionEpoch: ["epochs.ts", "next-row.ts", "first-row.ts"],
};

/** The check does not know types: it takes every object literal that spreads another object for a row. */
const SETS_FIELD = /\.\.\.[^;{}]*?,\s*(leader|leaderEpoch|partitionEpoch)\s*[:,}]/g;
const CREATES_EPOCH = /(?<![.\w])(leaderEpoch|partitionEpoch)\(/g;

/** One file chooses leaders, and one file raises epochs (docs/architecture.md#how-a-row-changes). */
export const rowOwnerBreaks = (files: readonly SourceFile[]): string[] =>
  files
    .filter(({ path }) => path.startsWith("controller/machine/") && SHIPPED.test(path))
    .flatMap(({ path, text }) => {
      const code = stripped(text);
      const isIn = (names: readonly string[]): boolean => names.some((name) => path === BUILDER + name);
      const writes = [...code.matchAll(SETS_FIELD)].filter(([, field]) => !isIn(OWNERS[field!]!));
      const creations = isIn(["epochs.ts"]) ? [] : [...code.matchAll(CREATES_EPOCH)];
      return [...writes, ...creations].map(
        (match) => `${path}:${lineAt(code, match.index)} sets ${match[1]}: state an intent for ${BUILDER}next-row.ts`,
      );
    });
