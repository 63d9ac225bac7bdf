/* The totals of the cluster, with their history. */
import { signal } from "@preact/signals";
import type { ComponentChildren, VNode } from "preact";
import { useEffect } from "preact/hooks";
import type { ClusterState, GroupState, Sample, SampleFigure as Series } from "../../../api/cluster-state.ts";
import { bytesText, countText, durationText } from "../../../api/format.ts";
import { paths } from "../../lib/paths.ts";
import { Bytes, Count, Name, Time } from "../../ui/values.tsx";

/** The time under the pointer, which all plots share. */
const cursorMs = signal<number | null>(null);

const [WIDTH, HEIGHT] = [300, 48];
const SPAN_MIN_MS = 60_000;
/** Samples that are further apart are not connected. */
const GAP_MS = 20_000;

interface Plot {
  readonly history: readonly Sample[];
  readonly fromMs: number;
  readonly spanMs: number;
}

/** The runs of consecutive samples that have a value. */
function runsOf(history: readonly Sample[], series: Series): Sample[][] {
  const runs: Sample[][] = [];
  for (const [index, sample] of history.entries()) {
    if (sample[series] === null) continue;
    const previous = history[index - 1];
    const continues = previous !== undefined && previous[series] !== null && sample.atMs - previous.atMs <= GAP_MS;
    if (continues) runs.at(-1)!.push(sample);
    else runs.push([sample]);
  }
  return runs;
}

function Sparkline({ plot, series, highest }: { plot: Plot; series: Series; highest: number }): VNode {
  const xOf = (atMs: number): string => (((atMs - plot.fromMs) / plot.spanMs) * WIDTH).toFixed(1);
  const yOf = (value: number): string => (HEIGHT - 1 - (value / (highest || 1)) * (HEIGHT - 6)).toFixed(1);
  let [line, area] = ["", ""];
  for (const run of runsOf(plot.history, series)) {
    const points = run.map((sample) => `${xOf(sample.atMs)} ${yOf(sample[series]!)}`).join("L");
    line += `M${points}h0`;
    area += `M${points}V${HEIGHT}H${xOf(run[0]!.atMs)}Z`;
  }
  const point = ({ clientX, currentTarget }: PointerEvent): void => {
    const { left, width } = (currentTarget as Element).getBoundingClientRect();
    cursorMs.value = plot.fromMs + ((clientX - left) / width) * plot.spanMs;
  };
  return (
    <svg
      class="sparkline"
      viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
      preserveAspectRatio="none"
      aria-hidden="true"
      onPointerMove={point}
      onPointerLeave={() => (cursorMs.value = null)}
    >
      <path class="sparkline-area" d={area} />
      <path class="sparkline-line" d={line} />
      {cursorMs.value !== null && <path class="sparkline-cursor" d={`M${xOf(cursorMs.value)} 0V${HEIGHT}`} />}
    </svg>
  );
}

interface FigureProps {
  readonly label: string;
  readonly plot: Plot;
  readonly series: Series;
  /** Beside the current value. */
  readonly detail?: ComponentChildren;
}

function Figure({ label, plot, series, detail }: FigureProps): VNode {
  const { history, spanMs } = plot;
  const atMs = cursorMs.value;
  const sample = atMs === null ? history.at(-1) : history.findLast((one) => one.atMs <= atMs + 2500);
  const isInGap = atMs !== null && atMs - (sample?.atMs ?? 0) > GAP_MS;
  const value = isInGap ? null : (sample?.[series] ?? null);
  const amount = { value, isPartial: sample?.partial?.includes(series) };
  const highest = history.reduce((most, one) => Math.max(most, one[series] ?? 0), 0);
  const isBytes = series === "sizeBytes";
  return (
    <div class="card figure">
      <h2>{label}</h2>
      <div class="figure-value">
        <strong>{isBytes ? <Bytes {...amount} /> : <Count {...amount} />}</strong>
        <span class="muted">{atMs === null ? detail : <Time atMs={atMs} hasDate={false} />}</span>
      </div>
      <Sparkline plot={plot} series={series} highest={highest} />
      <div class="figure-range">
        <span>Last {durationText(Math.round(spanMs / 60_000) * 60_000)}</span>
        {history.some((one) => one[series] !== null) && (
          <span>Peak {isBytes ? bytesText(highest) : countText(highest)}</span>
        )}
      </div>
    </div>
  );
}

export function Figures({ state: { history, groups } }: { state: ClusterState }): VNode {
  useEffect(() => () => void (cursorMs.value = null), []);
  const toMs = history.at(-1)?.atMs ?? 0;
  const spanMs = Math.max(SPAN_MIN_MS, toMs - (history[0]?.atMs ?? 0));
  const plot = { history, fromMs: toMs - spanMs, spanMs };
  const furthest = groups.reduce<GroupState | null>(
    (most, group) => ((group.lagRecords ?? 0) > (most?.lagRecords ?? 0) ? group : most),
    null,
  );
  return (
    <div class="figures">
      <Figure label="Throughput" plot={plot} series="recordsPerSecond" detail="records/s" />
      <Figure label="Size" plot={plot} series="sizeBytes" detail="before replication" />
      <Figure
        label="Greatest lag"
        plot={plot}
        series="greatestLagRecords"
        detail={
          furthest === null ? (
            "records"
          ) : (
            <>
              records in <Name text={furthest.id} href={paths.group(furthest.id)} />
            </>
          )
        }
      />
    </div>
  );
}
