/* The parts of `make bench`: the workloads of the headline, further and sizing figures, by their released names. */
import { AIM_STAGES } from "../headlines/aim-stages.ts";
import { FIGURES, type FigureId } from "../headlines/result.ts";
import type { StageContext } from "../headlines/stage.ts";
import { STAGES } from "../headlines/stages.ts";
import type { Row } from "../report/report.ts";
import { idleTlsConnectionsRow } from "./connections.ts";
import { type Context, type Figures, note, type Pair, row, withPairs } from "./context.ts";
import { controlPlaneRows } from "./control-plane.ts";
import { coreFigures } from "./cores.ts";
import { manyPartitionRows } from "./hosting.ts";
import { limitRows } from "./limits.ts";
import { partitionFigures } from "./partitions.ts";
import { unbatchedRow } from "./throughput.ts";
import { promptDeletion } from "./topics.ts";

export type Part = (context: Context) => Promise<Row[]>;

const onNewClusters =
  (measure: (context: Context, pairs: readonly Pair[]) => Promise<Row[]>): Part =>
  (context) =>
    withPairs(context, { config: promptDeletion }, (pairs) => measure(context, pairs));

const ofTidemark =
  (part: Part): Part =>
  async (context) => {
    const systems = context.systems.filter(({ name }) => name === "Tidemark");
    return systems.length === 0 ? [] : part({ ...context, systems });
  };

/** A stage of `make bench-aims`, with the rounds and systems of the context. */
function stage(name: string): Part {
  const found = [...STAGES, ...AIM_STAGES].find((candidate) => candidate.name === name);
  if (found === undefined) throw new Error(`there is no stage ${name}`);
  const measure = async (context: Context, pairs: readonly Pair[]): Promise<Row[]> => {
    const measured = new Map<FigureId, Figures>();
    const record: StageContext["record"] = (id, { system }, value) => {
      if (!measured.has(id)) measured.set(id, {});
      note(measured.get(id)!, system.name, value);
    };
    await found.run({ ...context, record }, pairs);
    return Array.from(measured, ([id, figures]) => row(figures, FIGURES[id]));
  };
  return found.hasOwnClusters ? (context) => measure(context, []) : onNewClusters(measure);
}

const cold = stage("cold");
const packaged = stage("packaged");
const singleAndReads = stage("single-and-reads");

/** A part that several names share is measured once. */
export const PARTS: Readonly<Record<string, readonly Part[]>> = {
  start: [cold, packaged],
  failover: [cold, stage("pause")],
  idle: [packaged],
  load: [
    ...["java", "small", "lz4"].map(stage),
    onNewClusters(async (context, pairs) => [await unbatchedRow(context, pairs)]),
  ],
  tls: [stage("tls")],
  floor: [ofTidemark(stage("floor"))],
  cores: [ofTidemark(onNewClusters(coreFigures))],
  partitions: [onNewClusters(partitionFigures)],
  latency: [singleAndReads],
  "end-to-end": [stage("latency")],
  tail: [stage("tail")],
  backlog: [stage("backlog")],
  "catch-up": [singleAndReads],
  compaction: [stage("compaction")],
  hosting: [ofTidemark(stage("restart")), ofTidemark(({ systems }) => manyPartitionRows(systems[0]!))],
  connections: [packaged, async (context) => [await idleTlsConnectionsRow(context)]],
  limits: [ofTidemark(limitRows)],
  "control-plane": [(context) => controlPlaneRows(context, ["idle"])],
  "hundred-brokers": [(context) => controlPlaneRows(context, ["large", "local"])],
  "hundred-clusters": [(context) => controlPlaneRows(context, ["clusters"])],
};
