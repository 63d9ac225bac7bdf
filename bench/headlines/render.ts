/* The Markdown of the benchmarks page, the README and the console. */
import { BENCHMARKS_PAGE, README, type Regions, resultFileOf } from "../report/document.ts";
import { digits, markdownOf, type Row, tableOf, warmUpTableOf, winnerOf } from "../report/report.ts";
import { originOf, systemsOf } from "../report/run.ts";
import { linesOf, pairsOf } from "./lines.ts";
import { FIGURES, type FigureId, HEADLINES, type Result } from "./result.ts";

/** The run of each result file. One run can fill both. */
export type Published = Readonly<Record<"headlines" | "further", Result>>;

/** The page's table for each subject, by the name of its region. */
const SUBJECTS: Readonly<Record<string, readonly Row["group"][]>> = {
  traffic: ["Produce", "Consume"],
  backlogs: ["Backlogs and compaction"],
  failover: ["Failover and startup"],
  memory: ["Memory"],
};

/** The README's figures with their names, in its order. */
const README_NAMES: Partial<Record<FigureId, string>> = {
  failoverKill: "failover after `kill -9` of a leader",
  memoryLoaded: "memory of a broker under produce load",
  startup: "startup, until the first acknowledgement",
};

const idsOf = (figures: object): FigureId[] => Object.keys(figures) as FigureId[];

function pairCountOf(run: Result): string[] {
  const count = pairsOf(run).filter(({ figures }) => "produceLibrdkafka" in figures).length;
  if (count === 0) return [];
  return [`Batched produce: ${count === 1 ? "one pair" : `Tidemark's worst of ${count} pairs`} of clusters.`];
}

function shortcomingsOf({ memory, omittedStages = [] }: Result): string[] {
  return [
    ...(memory.includes("not pinned") ? ["Free memory is not pinned."] : []),
    ...(omittedStages.length === 0 ? [] : [`Stages without figures: \`${omittedStages.join("`, `")}\`.`]),
  ];
}

function captionOf(run: Result, name: keyof Published): string {
  const origin = originOf(run, { command: run.command, file: resultFileOf(name) });
  return [origin, ...pairCountOf(run), ...shortcomingsOf(run)].join(" ");
}

/** A subject's table, and the versions that it was measured with. */
function subjectOf({ headlines, further }: Published, groups: readonly Row["group"][]): string {
  const ids = idsOf(FIGURES).filter((id) => groups.includes(FIGURES[id].group));
  const runOf = (id: FigureId): Result => (id in HEADLINES ? headlines : further);
  const lines = ids.flatMap((id) => linesOf(runOf(id), [id]));
  if (lines.length === 0) return "The published [runs](#runs) have no such figures.";
  const versions = new Set(lines.map(({ id }) => systemsOf(runOf(id))[0]));
  return `${tableOf(lines)}\n\nMeasured with ${[...versions].join(" and ")} ([runs](#runs)).`;
}

function readmeTableOf(run: Result): string {
  const rows = linesOf(run, idsOf(README_NAMES)).map((line) => {
    const medianOf = (summary: Row["kafka"], system: "Tidemark" | "Kafka"): string => {
      const text = summary === undefined ? "–" : `${digits(summary.median)} ${line.unit}`;
      return winnerOf(line) === system ? `**${text}**` : text;
    };
    return [README_NAMES[line.id]!, medianOf(line.tidemark, "Tidemark"), medianOf(line.kafka, "Kafka")];
  });
  return markdownOf([`on ${run.setup.split(",")[0]}`, ...systemsOf(run)], rows);
}

export function regionsOf(runs: Published): Regions {
  const tables = Object.entries(SUBJECTS).map(([name, groups]) => [name, subjectOf(runs, groups)] as const);
  const captions = (["headlines", "further"] as const).map((name) => `- ${captionOf(runs[name], name)}`);
  return {
    [BENCHMARKS_PAGE]: { ...Object.fromEntries(tables), runs: captions.join("\n") },
    [README]: { figures: readmeTableOf(runs.headlines) },
  };
}

/** Everything that a run has measured, for the console. */
export function reportOf(result: Result): string {
  const { isSmokeTest, date, commit, setup, warmUps } = result;
  const origin = isSmokeTest
    ? "**SMOKE TEST, NOT A RESULT: the rounds were too short, and nothing was warmed up.**"
    : `Medians (minimum … maximum), measured on ${date} at commit ${commit}: ${setup}.`;
  const failures = result.failures.map(({ stage }) => `**The stage \`${stage}\` failed.**`);
  const caption = [origin, ...shortcomingsOf(result), ...failures].join(" ");
  return `${[caption, tableOf(linesOf(result, idsOf(FIGURES))), warmUpTableOf(warmUps)].join("\n\n")}\n`;
}
