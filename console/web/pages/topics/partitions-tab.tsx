import "./topics.css";
import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import { HEALTHS, type PartitionState, type TopicState } from "../../../api/cluster-state.ts";
import type { PartitionDetail } from "../../../api/topics.ts";
import { cluster } from "../../lib/cluster.ts";
import { paths } from "../../lib/paths.ts";
import { useCall } from "../../lib/use-call.ts";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { ProblemNotice } from "../../ui/states.tsx";
import { Badge, Bar, Bytes, Count, HealthBadge, Unknown } from "../../ui/values.tsx";

const REFRESH_MS = 2000;
const NOT_KNOWN: PartitionDetail = { startOffset: null, endOffset: null, sizeBytes: null };

interface Row extends PartitionState, PartitionDetail {
  readonly partition: number;
  /** Of the largest partition's size. */
  readonly share: number;
}

const recordsOf = ({ startOffset, endOffset }: Row): number | null =>
  startOffset === null || endOffset === null ? null : Math.max(0, endOffset - startOffset);

const Offset = ({ value }: { value: number | null }): VNode => (value === null ? <Unknown /> : <>{value}</>);

function Replicas({ row }: { row: Row }): VNode {
  const replica = (id: number): VNode => {
    if (row.damaged?.includes(id) === true) return <Badge tone="bad">{id} damaged</Badge>;
    if (row.isr.includes(id)) return <span>{id}</span>;
    return row.adding?.includes(id) === true ? (
      <Badge tone="accent">{id} adding</Badge>
    ) : (
      <Badge tone="warning">{id} out of sync</Badge>
    );
  };
  return <span class="replicas">{row.replicas.map(replica)}</span>;
}

function State({ row }: { row: Row }): VNode {
  if (row.awaitsStore) return <Badge tone="bad">Waiting for store</Badge>;
  return row.isUnreadable ? <Badge tone="bad">Unreadable records</Badge> : <HealthBadge health={row.health} />;
}

const Leader = ({ id }: { id: number }): VNode =>
  id < 0 ? <span class="bad">None</span> : <a href={paths.broker(id)}>Broker {id}</a>;

const offsetColumn = (label: string, key: "startOffset" | "endOffset"): Column<Row> => ({
  label,
  isNumeric: true,
  widthRem: 8,
  sortBy: (row) => row[key],
  cell: (row) => <Offset value={row[key]} />,
});

const COLUMNS: readonly Column<Row>[] = [
  { label: "Partition", widthRem: 6.75, sortBy: (row) => row.partition, cell: (row) => row.partition },
  {
    label: "State",
    widthRem: 10,
    sortBy: (row) => -HEALTHS.indexOf(row.health),
    cell: (row) => <State row={row} />,
  },
  { label: "Leader", widthRem: 6.5, sortBy: (row) => row.leader, cell: (row) => <Leader id={row.leader} /> },
  { label: "Replicas", cell: (row) => <Replicas row={row} /> },
  {
    label: "ISR",
    widthRem: 5,
    sortBy: (row) => row.isr.length,
    cell: ({ isr, replicas }) => (
      <span title={`In sync: ${isr.join(", ")}`}>{`${isr.length} of ${replicas.length}`}</span>
    ),
  },
  offsetColumn("Start offset", "startOffset"),
  offsetColumn("End offset", "endOffset"),
  {
    label: "Records",
    isNumeric: true,
    widthRem: 6.25,
    sortBy: recordsOf,
    cell: (row) => <Count value={recordsOf(row)} />,
  },
  {
    label: "Size",
    isNumeric: true,
    widthRem: 10,
    sortBy: (row) => row.sizeBytes,
    cell: (row) => (
      <>
        <Bytes value={row.sizeBytes} /> {row.sizeBytes !== null && <Bar share={row.share} />}
      </>
    ),
  },
];

const tierColumn = (label: string, key: "sizeBytes" | "remoteBytes"): Column<Row> => ({
  label,
  isNumeric: true,
  widthRem: 6,
  sortBy: (row) => row[key] ?? null,
  cell: (row) => <Bytes value={row[key] ?? null} />,
});

/** The second size fits only without the bar, and with a narrower column of replicas. */
const TIERED_COLUMNS: readonly Column<Row>[] = COLUMNS.flatMap((column) => {
  if (column.label === "Size") return [tierColumn("Local", "sizeBytes"), tierColumn("Remote", "remoteBytes")];
  return column.label === "Replicas" ? { ...column, widthRem: 10.5 } : column;
});

export function PartitionsTab({ topic }: { topic: TopicState }): VNode {
  const mayDescribeCluster = cluster.value?.operations?.includes("DESCRIBE") === true;
  const input = { name: topic.name, mayDescribeCluster };
  const { data, problem, reload } = useCall("topics.partitions", input, { refreshMs: REFRESH_MS, keepsData: true });
  const rows = useMemo(() => {
    const largest = (data ?? []).reduce((most, { sizeBytes }) => Math.max(most, sizeBytes ?? 0), 1);
    return topic.partitions.map((state, partition): Row => {
      const detail = data?.[partition] ?? NOT_KNOWN;
      return { ...state, ...detail, partition, share: (detail.sizeBytes ?? 0) / largest };
    });
  }, [topic.partitions, data]);
  return (
    <>
      {problem !== null && <ProblemNotice problem={problem} onRetry={reload} />}
      <DataTable
        label="Partitions"
        columns={topic.isTiered ? TIERED_COLUMNS : COLUMNS}
        rows={rows}
        keyOf={(row) => row.partition}
        initialSort={{ label: "Partition", isDescending: false }}
      />
    </>
  );
}
