import type { Row } from "../report/report.ts";
import { aclRow } from "./acls.ts";
import { backlogFigures } from "./backlog.ts";
import { catchUpFigures } from "./catch-up.ts";
import { commandFigures } from "./command.ts";
import { commitFigures } from "./commits.ts";
import { compactionConfig, compactionFigures } from "./compaction.ts";
import { connectionFigures } from "./connections.ts";
import { type Context, type Figures, folderOf, note, type Pair, say, withPairs } from "./context.ts";
import { coreFigures } from "./cores.ts";
import { controlPlaneRows, controlPlaneRuns } from "./control-plane.ts";
import { endToEndFigures } from "./end-to-end.ts";
import { floorFigures } from "./floor.ts";
import { hostingFigures } from "./hosting.ts";
import { eventReaderFigures, httpProduceFigures } from "./http.ts";
import { idleFigures } from "./idle.ts";
import { joinFigures } from "./join.ts";
import { latencyFigures } from "./latency.ts";
import { limitRows } from "./limits.ts";
import { loginRows } from "./logins.ts";
import { partitionFigures } from "./partitions.ts";
import { rebalanceFigures } from "./rebalance.ts";
import { shareFigures } from "./share.ts";
import { startFigures } from "./start.ts";
import { tailFigures } from "./tail.ts";
import { tlsFigures } from "./tls.ts";
import { promptDeletion } from "./topics.ts";
import { coldRow, coldThroughput, throughputFigures } from "./throughput.ts";
import { transactionLatencyFigures } from "./transaction-latency.ts";
import { transactionFigures } from "./transactions.ts";

type Measure = (context: Context, pairs: readonly Pair[]) => Promise<Row[]>;

/** Each by its name on the command line, in the order of the table. All of one object share running brokers. */
const onWarmBrokers: Readonly<Record<string, Measure>> = {
  load: throughputFigures,
  latency: latencyFigures,
  "end-to-end": endToEndFigures,
  tail: tailFigures,
  backlog: backlogFigures,
  "catch-up": catchUpFigures,
  transactions: transactionFigures,
  "transaction-latency": transactionLatencyFigures,
  share: shareFigures,
  cores: coreFigures,
  floor: floorFigures,
  // Last: their topics leave files and metrics behind for a while.
  partitions: partitionFigures,
};
/** The first generations of groups wait for nobody. */
const ofGroups: Readonly<Record<string, Measure>> = { rebalance: rebalanceFigures, commits: commitFigures };
const groupConfig = { "group.initial.rebalance.delay.ms": "0" };
const ofCompaction: Readonly<Record<string, Measure>> = { compaction: compactionFigures };
/** Of Tidemark alone: Kafka has no HTTP. */
const overHttp: Readonly<Record<string, Measure>> = { http: httpProduceFigures, events: eventReaderFigures };

export const figureNames = [
  "start",
  ...Object.keys(onWarmBrokers),
  "tls",
  ...Object.keys(ofGroups),
  "join",
  ...Object.keys(overHttp),
  "logins",
  ...Object.keys(ofCompaction),
  "idle",
  "hosting",
  "connections",
  "limits",
  "command",
  "failover",
  ...Object.keys(controlPlaneRuns),
];

/** The figures that are wanted, and those of them that could not be measured. */
class Wanted {
  readonly failed: string[] = [];
  readonly #names: ReadonlySet<string>;

  constructor(names: ReadonlySet<string>) {
    this.#names = names;
  }

  has(name: string): boolean {
    return this.#names.has(name);
  }

  /** No rows when none of `names` is wanted, or when `measure` fails. */
  async rowsOf(names: readonly string[], measure: () => Promise<Row[]>): Promise<Row[]> {
    const asked = names.filter((name) => this.has(name));
    if (asked.length === 0) return [];
    try {
      return await measure();
    } catch (error) {
      this.failed.push(...asked);
      say(`not measured: ${asked.join(", ")}: ${Error.isError(error) ? error.message : String(error)}`);
      return [];
    }
  }
}

async function measureAll(
  measures: Readonly<Record<string, Measure>>,
  wanted: Wanted,
  on: { context: Context; pairs: readonly Pair[] },
): Promise<Row[]> {
  const rows: Row[] = [];
  for (const [name, measure] of Object.entries(measures)) {
    rows.push(...(await wanted.rowsOf([name], () => measure(on.context, on.pairs))));
  }
  return rows;
}

/** Figures that need brokers which have been at work for a while: all on the same processes. */
async function warmFigures(context: Context, wanted: Wanted): Promise<Row[]> {
  const pairs: Pair[] = [];
  const cold: Figures = {};
  try {
    for (const system of context.systems) {
      const pair = { system, running: await system.start(folderOf(system), { config: promptDeletion }) };
      pairs.push(pair);
      if (wanted.has("load")) note(cold, system.name, await coldThroughput(context, pair));
    }
    const rows = await measureAll(onWarmBrokers, wanted, { context, pairs });
    return wanted.has("load") ? [coldRow(cold), ...rows] : rows;
  } finally {
    for (const { running } of pairs) await running.stop();
  }
}

const groupFigures = (context: Context, wanted: Wanted): Promise<Row[]> =>
  withPairs(context, { config: groupConfig }, (pairs) => measureAll(ofGroups, wanted, { context, pairs }));

async function httpFigures(context: Context, wanted: Wanted): Promise<Row[]> {
  const systems = context.systems.filter(({ name }) => name === "Tidemark");
  return withPairs({ ...context, systems }, { servesHttp: true }, (pairs) =>
    measureAll(overHttp, wanted, { context, pairs }),
  );
}

/** The rows of figures, and the names of those that could not be measured. */
export interface Measured {
  readonly rows: readonly Row[];
  readonly failed: readonly string[];
  /** Asked for, and not begun yet. */
  readonly left: readonly string[];
}

/**
 * The rows of the figures that are asked for, of {@link figureNames}. One that fails costs no other.
 * @param onProgress  Called after each part with all that is measured so far.
 */
export async function allFigures(
  context: Context,
  asked: ReadonlySet<string>,
  onProgress: (measured: Measured) => void,
): Promise<Measured> {
  const wanted = new Wanted(asked);
  const hasTidemark = context.systems.some(({ name }) => name === "Tidemark");
  const compaction = (pairs: readonly Pair[]): Promise<Row[]> => measureAll(ofCompaction, wanted, { context, pairs });
  const parts: readonly { names: readonly string[]; measure: () => Promise<Row[]> }[] = [
    { names: ["start"], measure: () => startFigures(context) },
    { names: Object.keys(onWarmBrokers), measure: () => warmFigures(context, wanted) },
    { names: ["tls"], measure: () => tlsFigures(context) },
    { names: Object.keys(ofGroups), measure: () => groupFigures(context, wanted) },
    { names: ["join"], measure: () => joinFigures(context) },
    { names: Object.keys(overHttp), measure: () => httpFigures(context, wanted) },
    { names: ["logins"], measure: async () => (hasTidemark ? [...(await loginRows(context)), await aclRow()] : []) },
    {
      names: Object.keys(ofCompaction),
      measure: () => withPairs(context, { config: { ...compactionConfig, ...promptDeletion } }, compaction),
    },
    { names: ["idle"], measure: () => idleFigures(context) },
    { names: ["hosting"], measure: () => hostingFigures(context) },
    { names: ["connections"], measure: () => connectionFigures(context) },
    { names: ["limits"], measure: async () => (hasTidemark ? await limitRows() : []) },
    { names: ["command"], measure: () => commandFigures(context) },
    ...Object.entries(controlPlaneRuns).map(([name, runs]) => ({
      names: [name],
      measure: () => controlPlaneRows(context, runs),
    })),
  ];
  const rows: Row[] = [];
  const left = new Set(asked);
  for (const { names, measure } of parts) {
    rows.push(...(await wanted.rowsOf(names, measure)));
    for (const name of names) left.delete(name);
    onProgress({ rows, failed: wanted.failed, left: [...left] });
  }
  return { rows, failed: wanted.failed, left: [] };
}
