/* The shell commands that the first pages print, and the only ways in which a test may depart from them. */
import { readFileSync } from "node:fs";
import path from "node:path";

export const PAGES = {
  readme: "README.md",
  tutorial: "docs/get-started/tutorial.md",
  container: "docs/get-started/container.md",
} as const;

export interface Command {
  readonly text: string;
  /** From the comment `# prints "…"`, or from a text block after the command. `…` stands for any text. */
  readonly output: string | undefined;
}

export interface Block {
  /** The closest heading of the second level, or the empty string. */
  readonly section: string;
  readonly commands: readonly Command[];
}

interface Exception {
  readonly page: string;
  readonly applies: (command: string, block: Block) => boolean;
  readonly reason: string;
}

/** The commands that are skipped. No command is substituted. */
const SKIPPED: readonly Exception[] = [
  {
    page: PAGES.readme,
    applies: (command) => /^make test\s/.test(command),
    reason: "CI runs the unit tests as a step of their own",
  },
  {
    page: PAGES.readme,
    applies: (command) => /^make demo\s/.test(command),
    reason: "the nightly run has the demo as a step of its own",
  },
  {
    page: PAGES.readme,
    applies: (_, { section }) => section === "On Kubernetes",
    reason: "it needs a cluster; test/e2e/tutorial.test.ts compares it with the tutorial",
  },
  {
    page: PAGES.tutorial,
    applies: (_, { section }) => section === "On Kubernetes",
    reason: "it needs a cluster; test/e2e/tutorial.test.ts compares steps 1 to 5 with `make kind`",
  },
];

function blocksOf(page: string): Block[] {
  const markdown = readFileSync(path.join(import.meta.dirname, "../..", page), "utf8");
  return [...markdown.matchAll(/^```(?:sh|bash|shell|console)\n([^]*?)\n```\n(?:\n*```text\n([^]*?)\n```)?/gm)].map(
    (match) => {
      const [, script = "", shown] = match;
      const lines = script.split(/(?<!\\)\n+/);
      return {
        section:
          markdown
            .slice(0, match.index)
            .match(/(?<=^## ).*/gm)
            ?.at(-1) ?? "",
        commands: lines.map((text, index) => ({
          text,
          output: /# prints "([^"]+)"/.exec(text)?.[1] ?? (index === lines.length - 1 ? shown : undefined),
        })),
      };
    },
  );
}

/** The page's blocks without the skipped commands. @throws Error if an entry of {@link SKIPPED} skips nothing. */
export function blocksToRun(page: string): Block[] {
  const blocks = blocksOf(page);
  const exceptions = SKIPPED.filter((one) => one.page === page);
  for (const { applies, reason } of exceptions) {
    if (blocks.some((block) => block.commands.some(({ text }) => applies(text, block)))) continue;
    throw new Error(`${page} no longer has the command that is skipped because ${reason}: remove it from SKIPPED`);
  }
  return blocks.map((block) => ({
    ...block,
    commands: block.commands.filter(({ text }) => !exceptions.some(({ applies }) => applies(text, block))),
  }));
}
