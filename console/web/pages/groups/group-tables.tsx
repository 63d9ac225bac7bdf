import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { GroupDetail, GroupMember, GroupPartition, PartitionCondition } from "../../../api/groups.ts";
import { placeText, totalLag } from "../../../api/lag-explanation.ts";
import { matcherFor } from "../../lib/filter.ts";
import { parameter, setParameters } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { FilterInput } from "../../ui/fields.tsx";
import { Section } from "../../ui/page.tsx";
import { Empty } from "../../ui/states.tsx";
import { Badge, Count, Duration, Name, type Tone, Unknown } from "../../ui/values.tsx";
import { Digits } from "./shared.tsx";

const CONDITIONS: Readonly<Record<PartitionCondition, readonly [label: string, tone?: Tone]>> = {
  "caught-up": ["Caught up"],
  "markers-only": ["Only markers left"],
  lagging: ["Behind"],
  uncommitted: ["No offset"],
  blocked: ["Blocked", "warning"],
  stuck: ["Stuck", "bad"],
  "out-of-range": ["Out of range", "bad"],
  unavailable: ["Offline", "bad"],
};

/** More partitions than this get a filter. */
const UNFILTERED_MAX = 12;

function Condition({ condition }: { condition: PartitionCondition }): VNode {
  const [label, tone] = CONDITIONS[condition];
  return tone === undefined ? <span class="muted">{label}</span> : <Badge tone={tone}>{label}</Badge>;
}

const memberName = ({ instanceId, clientId, id }: GroupMember): string => instanceId ?? (clientId || id);

const ownersOf = ({ members }: GroupDetail, partition: GroupPartition): string =>
  partition.members.map((index) => `${memberName(members[index]!)} (${members[index]!.host})`).join(", ");

function NextRecord({ topic, partition, next }: GroupPartition): VNode | null {
  if (next === null) return null;
  const href = paths.record({ topic, partition, offset: next.offset });
  return (
    <a href={href} aria-label={`Record ${next.offset} of ${placeText({ topic, partition })}`}>
      {next.offset}
    </a>
  );
}

function partitionColumns(group: GroupDetail): Column<GroupPartition>[] {
  const ageOf = ({ next }: GroupPartition): number | null =>
    typeof next?.timestampMs === "number" ? group.atMs - next.timestampMs : null;
  const numeric = { isNumeric: true, widthRem: 7.5 };
  return [
    {
      label: "Partition",
      cell: (row) => <Name text={placeText(row)} href={paths.topic(row.topic)} />,
      sortBy: placeText,
    },
    {
      label: "Lag",
      cell: ({ lagRecords }) => <Count value={lagRecords} />,
      sortBy: ({ lagRecords }) => lagRecords,
      isNumeric: true,
      widthRem: 5.5,
    },
    {
      label: "Lag in time",
      cell: (row) => (row.lagRecords === 0 ? null : <Duration ms={ageOf(row)} />),
      sortBy: ageOf,
      ...numeric,
    },
    {
      label: "State",
      cell: ({ condition }) => <Condition condition={condition} />,
      sortBy: ({ condition }) => CONDITIONS[condition][0],
      widthRem: 9,
    },
    { label: "Next record", cell: (row) => <NextRecord {...row} />, ...numeric },
    {
      label: group.type === "share" ? "Start offset" : "Committed",
      cell: ({ committed }) => <Digits text={committed} />,
      ...numeric,
    },
    { label: "End offset", cell: ({ end }) => <Digits text={end} />, ...numeric },
    {
      label: "Assigned to",
      cell: (row) =>
        row.members.length === 0 ? <span class="muted">No member</span> : <Name text={ownersOf(group, row)} />,
      sortBy: (row) => ownersOf(group, row),
    },
  ];
}

export function Partitions({ group }: { group: GroupDetail }): VNode {
  const filter = parameter("q") ?? "";
  const columns = useMemo(() => partitionColumns(group), [group]);
  const rows = useMemo(() => {
    const matches = matcherFor(filter);
    return group.partitions.filter((row) => matches(`${placeText(row)} ${ownersOf(group, row)}`));
  }, [group, filter]);
  const search = (group.partitions.length > UNFILTERED_MAX || filter !== "") && (
    <FilterInput label="Filter by topic or member" value={filter} onChange={(text) => setParameters({ q: text })} />
  );
  return (
    <Section title="Partitions" actions={search}>
      {rows.length === 0 ? (
        <Empty title={filter === "" ? "No assignments and no committed offsets" : "No partition matches"} />
      ) : (
        <DataTable
          label="Lag by partition"
          columns={columns}
          rows={rows}
          keyOf={placeText}
          initialSort={{ label: "Lag", isDescending: true }}
        />
      )}
    </Section>
  );
}

interface MemberRow extends GroupMember {
  readonly partitions: GroupPartition[];
}

/** "orders: 0, 1; payments: 4". */
const assignmentText = ({ partitions }: MemberRow): string =>
  [...Map.groupBy(partitions, ({ topic }) => topic)]
    .map(([topic, ofTopic]) => `${topic}: ${ofTopic.map(({ partition }) => partition).join(", ")}`)
    .join("; ");

function MemberLag({ partitions }: Pick<MemberRow, "partitions">): VNode {
  const { lagRecords, isLagPartial } = totalLag(partitions);
  return <Count value={lagRecords} isPartial={isLagPartial} />;
}

const MEMBER_COLUMNS: readonly Column<MemberRow>[] = [
  { label: "Client id", cell: ({ clientId }) => <Name text={clientId} />, sortBy: ({ clientId }) => clientId },
  {
    label: "Lag",
    cell: ({ partitions }) => <MemberLag partitions={partitions} />,
    sortBy: ({ partitions }) => totalLag(partitions).lagRecords,
    isNumeric: true,
    widthRem: 5.5,
  },
  { label: "Host", cell: ({ host }) => <Name text={host} />, sortBy: ({ host }) => host, widthRem: 9 },
  {
    label: "Assignment",
    cell: (row) =>
      row.partitions.length === 0 ? <span class="muted">None</span> : <Name text={assignmentText(row)} />,
    sortBy: ({ partitions }) => partitions.length,
  },
  { label: "Member id", cell: ({ id }) => <Name text={id} /> },
];

const INSTANCE_COLUMN: Column<MemberRow> = {
  label: "Instance id",
  cell: ({ instanceId }) => (instanceId === null ? <Unknown /> : <Name text={instanceId} />),
  sortBy: ({ instanceId }) => instanceId,
};

export function Members({ group }: { group: GroupDetail }): VNode {
  const rows = useMemo(() => {
    const members = group.members.map((member): MemberRow => ({ ...member, partitions: [] }));
    for (const partition of group.partitions) {
      for (const index of partition.members) members[index]!.partitions.push(partition);
    }
    return members;
  }, [group]);
  const hasStatic = rows.some(({ instanceId }) => instanceId !== null);
  return (
    <Section title="Members">
      {rows.length === 0 ? (
        <p class="muted">No consumer is in the group.</p>
      ) : (
        <DataTable
          label="Members and their assignments"
          columns={hasStatic ? [...MEMBER_COLUMNS, INSTANCE_COLUMN] : MEMBER_COLUMNS}
          rows={rows}
          keyOf={({ id }) => id}
          initialSort={{ label: "Client id", isDescending: false }}
        />
      )}
    </Section>
  );
}
