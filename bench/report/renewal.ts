import { figureOf } from "./report.ts";

const isGroup = (line: string): boolean => line.startsWith("| **");
const isTableHead = (line: string): boolean => /^\| (?:figure|warm-up) \|/.test(line);
const isRow = (line = ""): boolean => line.startsWith("| ") && !isGroup(line) && !isTableHead(line);

/**
 * The sections of earlier runs without the rows and charts that a later run has measured again, followed by the section
 * of the later run. Every row thus stays under the run that measured it.
 */
export function renewedDetails(earlier: string, later: string): string {
  const laterLines = later.split("\n");
  const renewed = new Set(laterLines.filter((line) => isRow(line)).map(figureOf));
  const isRenewed = (line: string): boolean =>
    isRow(line) ? renewed.has(figureOf(line)) : line.startsWith("![") && laterLines.includes(line);
  const sections = earlier.split(/\n+(?=### )/).flatMap((section) => {
    const lines = section.split("\n").filter((line) => !isRenewed(line));
    const kept = lines.filter((line, at) => !isGroup(line) || isRow(lines[at + 1]));
    return kept.some(isGroup) ? [kept.join("\n").trimEnd()] : [];
  });
  return [...sections, later].join("\n\n");
}
