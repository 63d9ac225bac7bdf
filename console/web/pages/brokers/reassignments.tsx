import "./brokers.css";
import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { ReassignmentProgress } from "../../../api/brokers.ts";
import type { ClusterState } from "../../../api/cluster-state.ts";
import { missingAcl } from "../../../api/missing-acl.ts";
import { paths } from "../../lib/paths.ts";
import { commandFor, currentSession } from "../../lib/session.ts";
import { useCall } from "../../lib/use-call.ts";
import { CodeBlock } from "../../ui/code.tsx";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { Section } from "../../ui/page.tsx";
import { Loaded, ProblemNotice } from "../../ui/states.tsx";
import { Bar, Bytes, Name, Unknown } from "../../ui/values.tsx";

const REFRESH_MS = { active: 1500, idle: 15_000 };

type Row = ReassignmentProgress;

const doneShare = ({ totalBytes, missingBytes }: Row): number | null =>
  missingBytes === null || !totalBytes ? null : 1 - missingBytes / totalBytes;

function Progress({ share }: { share: number | null }): VNode {
  if (share === null) return <Unknown />;
  return (
    <span class="balance">
      {Math.floor(share * 100)} %
      <Bar share={share} tone="accent" />
    </span>
  );
}

const brokersColumn = (label: string, ids: (row: Row) => readonly number[]): Column<Row> => ({
  label,
  widthRem: 8,
  cell: (row) => ids(row).join(", ") || <span class="muted">none</span>,
});

const COLUMNS: readonly Column<Row>[] = [
  {
    label: "Partition",
    sortBy: ({ topic, partition }) => `${topic}-${partition}`,
    cell: ({ topic, partition }) => <Name text={`${topic}-${partition}`} href={paths.topic(topic, "partitions")} />,
  },
  {
    label: "Cause",
    widthRem: 7,
    sortBy: ({ cause }) => cause,
    cell: ({ cause }) => cause ?? <span class="muted">requested</span>,
  },
  brokersColumn("Target replicas", ({ replicas, removing }) => replicas.filter((id) => !removing.includes(id))),
  brokersColumn("Adding", ({ adding }) => adding),
  brokersColumn("Removing", ({ removing }) => removing),
  {
    label: "Left to copy",
    isNumeric: true,
    widthRem: 8,
    sortBy: ({ missingBytes }) => missingBytes,
    cell: ({ missingBytes }) => <Bytes value={missingBytes} />,
  },
  {
    label: "Done",
    isNumeric: true,
    widthRem: 11.5,
    sortBy: doneShare,
    cell: (row) => <Progress share={doneShare(row)} />,
  },
];

const table = (rows: readonly Row[]): VNode => (
  <DataTable
    label="Reassignments in progress"
    columns={COLUMNS}
    rows={rows}
    keyOf={({ topic, partition }) => `${topic}/${partition}`}
  />
);

/** The reassignments of the cluster. With `broker`, only those that add or remove it, and nothing if there are none. */
export function Reassignments({ state, broker }: { state: ClusterState; broker?: number }): VNode | null {
  const mayList = state.operations?.includes("DESCRIBE") ?? true;
  const isActive = useMemo(
    () => state.topics.some(({ partitions }) => partitions.some(({ adding }) => adding !== undefined)),
    [state.topics],
  );
  // A change of the interval also requests the list at once.
  const refreshMs = isActive ? REFRESH_MS.active : REFRESH_MS.idle;
  const loaded = useCall("brokers.reassignments", mayList ? {} : null, { refreshMs });
  if (broker !== undefined) {
    const own = loaded.data?.filter(({ adding, removing }) => [...adding, ...removing].includes(broker)) ?? [];
    return own.length === 0 ? null : <Section title="Reassignments">{table(own)}</Section>;
  }
  const none = (
    <div class="card stack">
      <p class="muted">No reassignment is in progress. This command plans one that balances replicas and leaders:</p>
      <CodeBlock text={commandFor(["reassign", "plan"])} what="plan command" />
    </div>
  );
  return (
    <Section title="Reassignments">
      {mayList ? (
        <Loaded from={loaded} rows={2}>
          {(rows) => (rows.length === 0 ? none : table(rows))}
        </Loaded>
      ) : (
        <ProblemNotice problem={missingAcl({ operation: "DESCRIBE", resource: "cluster" }, currentSession())} />
      )}
    </Section>
  );
}
