import { Layers, SearchX } from "lucide-preact";
import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import { type ClusterState, HEALTHS, type PartitionState } from "../../../api/cluster-state.ts";
import { counted } from "../../../api/format.ts";
import { matcherFor } from "../../lib/filter.ts";
import { parameter, setParameters } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { FilterInput } from "../../ui/fields.tsx";
import { Empty } from "../../ui/states.tsx";
import { Badge, HealthBadge, Name } from "../../ui/values.tsx";

/** From best to worst. */
const ROLES = {
  Leader: null,
  Follower: null,
  "Being added": "accent",
  "Out of sync": "warning",
  Damaged: "bad",
} as const;

interface Row {
  readonly topic: string;
  readonly partition: number;
  readonly role: keyof typeof ROLES;
  readonly state: PartitionState;
}

function roleOf(broker: number, { leader, isr, adding, damaged }: PartitionState): Row["role"] {
  if (damaged?.includes(broker) === true) return "Damaged";
  if (leader === broker) return "Leader";
  if (isr.includes(broker) && leader >= 0) return "Follower";
  return adding?.includes(broker) === true ? "Being added" : "Out of sync";
}

const COLUMNS: readonly Column<Row>[] = [
  {
    label: "Topic",
    sortBy: ({ topic }) => topic,
    cell: ({ topic }) => <Name text={topic} href={paths.topic(topic, "partitions")} />,
  },
  { label: "Partition", widthRem: 6.5, sortBy: ({ partition }) => partition, cell: ({ partition }) => partition },
  {
    label: "Role",
    widthRem: 9,
    sortBy: ({ role }) => -Object.keys(ROLES).indexOf(role),
    cell: ({ role }) => (ROLES[role] === null ? role : <Badge tone={ROLES[role]}>{role}</Badge>),
  },
  {
    label: "Partition state",
    widthRem: 11,
    sortBy: ({ state }) => -HEALTHS.indexOf(state.health),
    cell: ({ state }) => <HealthBadge health={state.health} />,
  },
  {
    label: "Leader",
    widthRem: 8,
    sortBy: ({ state }) => state.leader,
    cell: ({ state: { leader } }) => (leader < 0 ? <span class="bad">none</span> : `Broker ${leader}`),
  },
  { label: "Replicas", widthRem: 8, cell: ({ state }) => state.replicas.join(", ") },
  { label: "ISR", widthRem: 8, cell: ({ state }) => state.isr.join(", ") || <span class="muted">none</span> },
];

export function BrokerReplicas({ topics, broker }: { topics: ClusterState["topics"]; broker: number }): VNode {
  const query = parameter("q") ?? "";
  const rows = useMemo(() => {
    const matches = matcherFor(query);
    return topics
      .filter(({ name }) => matches(name))
      .sort((a, b) => Number(a.isInternal) - Number(b.isInternal))
      .flatMap(({ name: topic, partitions }) =>
        partitions.flatMap((state, partition): Row[] =>
          state.replicas.includes(broker) ? [{ topic, partition, role: roleOf(broker, state), state }] : [],
        ),
      );
  }, [topics, broker, query]);
  if (rows.length === 0 && query === "") {
    return (
      <Empty icon={Layers} title="No replicas">
        <p>This broker has no replica of a topic that you may describe.</p>
      </Empty>
    );
  }
  return (
    <>
      <div class="row">
        <FilterInput label="Filter topics" value={query} onChange={(q) => setParameters({ q })} />
        <span class="muted number push">{counted(rows.length, "replica")}</span>
      </div>
      {rows.length === 0 ? (
        <Empty icon={SearchX} title={`No topic on this broker matches "${query}"`} />
      ) : (
        <DataTable label="Replicas" columns={COLUMNS} rows={rows} keyOf={(row) => `${row.topic}/${row.partition}`} />
      )}
    </>
  );
}
