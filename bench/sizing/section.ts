/* The section "Figures for sizing" of the benchmarks page. */
import { cell, type Row } from "../report/report.ts";

const UNBATCHED = "produce unbatched 1 KB records, 10 producers × 5 in flight, per broker CPU-second";
const MANY_PARTITIONS = "produce 1 KB records to 3,000 partitions, per broker CPU-second, relative to 6 partitions";

/** In the order of the table. The workloads measure more, which only the console shows. */
export const SIZING_FIGURES: readonly string[] = [
  UNBATCHED,
  "maximum rate of 100 B produce requests, replication factor 1, one broker",
  "maximum rate of 100 B produce requests, replication factor 1, two brokers",
  MANY_PARTITIONS,
  "operator memory, idle with one small Cluster",
  "100 brokers, 100,000 partitions: failover time after a broker dies",
  "100 brokers, 100,000 partitions: metadata written for 10 broker restarts",
  "100 brokers, 100,000 partitions: peak operator memory",
  "100,000 partitions, metadata in files: broker memory",
  "100 Clusters: operator memory",
  "broker with 10,000 partitions: memory, idle, cold",
  "broker with 10,000 partitions: memory, idle for seven minutes, cold",
  "broker with 10,000 partitions: startup after kill -9",
  "broker with 10,000 partitions: startup after a second kill -9",
  "memory of a broker with 10,000 idle TLS connections, cold",
];

/** Why the figures of a workload are less reliable. */
export interface Mark {
  readonly workload: string;
  readonly caveat: "not settled" | "disturbed";
}

/** The published figure that depends on each workload with a warm-up. */
const FIGURE_OF: Readonly<Record<string, string | undefined>> = {
  "produce unbatched records": UNBATCHED,
  "produce to 6 partitions": MANY_PARTITIONS,
  "produce to 3,000 partitions": MANY_PARTITIONS,
};

function caveatsOf(figure: string, marks: readonly Mark[]): string {
  const caveats = marks.filter(({ workload }) => FIGURE_OF[workload] === figure).map(({ caveat }) => caveat);
  return [...new Set(caveats)].join("; ") || "–";
}

/** The table has a column of caveats only if there are `marks`. @throws Error if `rows` lacks a figure */
export function sizingSectionOf(rows: readonly Row[], origin: string, marks: readonly Mark[] = []): string {
  const last = (text: string): string => (marks.length === 0 ? "" : `${text}|`);
  const published = SIZING_FIGURES.map((name) => {
    const row = rows.find(({ figure }) => figure === name);
    if (row?.tidemark === undefined) throw new Error(`the run did not measure "${name}"`);
    return row;
  });
  const lines = [...Map.groupBy(published, ({ group }) => group)].flatMap(([group, members]) => [
    `| **${group}** | |${last(" ")}`,
    ...members.map(
      ({ figure, tidemark, unit }) => `| ${figure} | ${cell(tidemark, unit)} |${last(` ${caveatsOf(figure, marks)} `)}`,
    ),
  ]);
  const head = [`| figure | Tidemark |${last(" caveats ")}`, `|---|---|${last("---")}`];
  return ["### Figures for sizing", origin, "", ...head, ...lines].join("\n");
}
