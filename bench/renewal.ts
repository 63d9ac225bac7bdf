import { METHODS_HEADING } from "./document.ts";
import { groups, headOf, type Row } from "./report.ts";

const LACKS = / It lacks `--figures (\S+)`\./;

export interface Renewal {
  /** The page that the later run would have written by itself. */
  readonly page: string;
  /** Names of the figures that it has measured. */
  readonly figures: readonly string[];
  /** When, where and how it ran. */
  readonly origin: string;
}

const figureOf = (line: string): string => line.split(" | ")[0]!;

/** Where the rows of a group begin and end among the lines of a page. */
function spanOf(lines: readonly string[], group: Row["group"]): { start: number; end: number } {
  const start = lines.indexOf(headOf(group)) + 1;
  const end = lines.findIndex((line, at) => at >= start && (!line.startsWith("| ") || line.startsWith("| **")));
  return start === 0 ? { start, end: start } : { start, end };
}

/** Rows with the same words are matched in their order. Those that are new go to the end. */
function withRows(rows: readonly string[], later: readonly string[]): string[] {
  const left = [...later];
  const renewed = rows.map((row) => {
    const at = left.findIndex((one) => figureOf(one) === figureOf(row));
    return at < 0 ? row : left.splice(at, 1)[0]!;
  });
  return [...renewed, ...left];
}

/** The page of a whole bench with the rows of a later run of some figures. Each row is still of one run. */
export function renewedPage(page: string, later: Renewal): string {
  const lines = page.split("\n");
  const laterLines = later.page.split("\n");
  for (const group of groups) {
    const [own, others] = [spanOf(lines, group), spanOf(laterLines, group)];
    const rows = withRows(lines.slice(own.start, own.end), laterLines.slice(others.start, others.end));
    if (own.start > 0) lines.splice(own.start, own.end - own.start, ...rows);
  }
  lines.splice(lines.indexOf(""), 0, "", `Some rows are of a later run. ${later.origin}`);
  // The first method names the lengths of the whole bench's runs.
  const secondMethodIn = (of: readonly string[]): number => of.indexOf(METHODS_HEADING) + 2;
  const text = [...lines.slice(0, secondMethodIn(lines)), ...laterLines.slice(secondMethodIn(laterLines))].join("\n");
  return text.replace(LACKS, (_, names: string) => {
    const lacking = names.split(",").filter((name) => !later.figures.includes(name));
    return lacking.length === 0 ? "" : ` It lacks \`--figures ${lacking.join()}\`.`;
  });
}
