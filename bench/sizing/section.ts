/* The section "Figures for sizing" of the benchmarks page. */
import { type Conditions, defectOf } from "../measurement/disturbance.ts";
import { type Row, tableOf } from "../report/report.ts";

/** In the order of the table. The workloads measure more, which only the console shows. */
export const SIZING_FIGURES: readonly string[] = [
  "produce unbatched 1 KB records, 10 producers × 5 in flight, per broker CPU-second",
  "maximum rate of 100 B produce requests, replication factor 1, one broker",
  "maximum rate of 100 B produce requests, replication factor 1, two brokers",
  "produce 1 KB records to 3,000 partitions, per broker CPU-second, relative to 6 partitions",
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

/** @throws Error if `rows` lacks a figure, or if a workload was disturbed or not settled */
export function sizingTableOf(rows: readonly Row[], conditions: Conditions): string {
  const defect = defectOf(conditions);
  if (defect !== undefined) throw new Error(`cannot publish ${defect}; repeat the run on an idle machine`);
  const published = SIZING_FIGURES.map((name) => {
    const row = rows.find(({ figure }) => figure === name);
    if (row?.tidemark === undefined) throw new Error(`the run did not measure "${name}"`);
    return row;
  });
  return tableOf(published);
}
