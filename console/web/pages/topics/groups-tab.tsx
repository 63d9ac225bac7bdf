import { Users } from "lucide-preact";
import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import type { GroupState, TopicState } from "../../../api/cluster-state.ts";
import { capitalized } from "../../../api/format.ts";
import { LAG_GROUPS_MAX, type TopicLag } from "../../../api/topics.ts";
import { paths } from "../../lib/paths.ts";
import { commandFor } from "../../lib/session.ts";
import { useCall } from "../../lib/use-call.ts";
import { CodeBlock } from "../../ui/code.tsx";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { Empty, ProblemNotice } from "../../ui/states.tsx";
import { Count, Name } from "../../ui/values.tsx";

const REFRESH_MS = 3000;

interface Row {
  readonly group: GroupState;
  readonly lagRecords: number | null;
  readonly isLagPartial: boolean | undefined;
  readonly failure: string | null;
}

/** The live state has a group's lag over all its topics. */
const hasOneTopic = ({ topics }: GroupState): boolean => topics?.length === 1;

const COLUMNS: readonly Column<Row>[] = [
  {
    label: "Group",
    sortBy: ({ group }) => group.id,
    cell: ({ group }) => <Name text={group.id} href={paths.group(group.id)} />,
  },
  { label: "Type", widthRem: 7, sortBy: ({ group }) => group.type, cell: ({ group }) => capitalized(group.type) },
  { label: "State", widthRem: 11, sortBy: ({ group }) => group.state, cell: ({ group }) => printable(group.state) },
  {
    label: "Lag on this topic",
    isNumeric: true,
    widthRem: 10,
    sortBy: (row) => row.lagRecords,
    cell: ({ lagRecords, isLagPartial, failure }) =>
      failure === null ? (
        <Count value={lagRecords} isPartial={isLagPartial} />
      ) : (
        <span class="warning" title={printable(failure)}>
          not available
        </span>
      ),
  },
  {
    label: "Lag on all topics",
    isNumeric: true,
    widthRem: 10,
    sortBy: ({ group }) => group.lagRecords,
    cell: ({ group }) => <Count value={group.lagRecords} isPartial={group.isLagPartial} />,
  },
];

export function GroupsTab({ topic: { name }, groups }: { topic: TopicState; groups: readonly GroupState[] }): VNode {
  const [visible, setVisible] = useState<readonly GroupState[]>([]);
  // Lags outlast their rows' visibility, so that sorting by lag does not move a row out of view and back.
  const [lags, setLags] = useState<ReadonlyMap<string, TopicLag>>(new Map());
  const asked = visible
    .filter((group) => !hasOneTopic(group))
    .slice(0, LAG_GROUPS_MAX)
    .map(({ id, type }) => ({ id, type }))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  const input = asked.length === 0 ? null : { name, groups: asked };
  const { data, problem, reload } = useCall("topics.lags", input, { refreshMs: REFRESH_MS });
  useEffect(() => setLags((last) => new Map([...last, ...(data ?? []).map((lag) => [lag.id, lag] as const)])), [data]);
  const rows = useMemo(
    () =>
      groups.map((group): Row => {
        const { lagRecords = null, isLagPartial, failure = null } = lags.get(group.id) ?? {};
        return hasOneTopic(group)
          ? { group, lagRecords: group.lagRecords, isLagPartial: group.isLagPartial, failure: null }
          : { group, lagRecords, isLagPartial, failure };
      }),
    [groups, lags],
  );
  if (groups.length === 0) {
    return (
      <Empty icon={Users} title="No group has offsets for this topic">
        <p>A group that you may describe appears here after its first commit.</p>
        <CodeBlock text={commandFor(["consume", "--group", "my-group"], [name])} what="command" />
      </Empty>
    );
  }
  return (
    <>
      {problem !== null && <ProblemNotice problem={problem} onRetry={reload} />}
      <p class="muted">Lag is approximate: transaction markers and compacted offsets between records count too.</p>
      <DataTable
        label="Groups that consume the topic"
        columns={COLUMNS}
        rows={rows}
        keyOf={({ group }) => group.id}
        initialSort={{ label: "Lag on all topics", isDescending: true }}
        onVisibleRows={(shown) => setVisible(shown.map(({ group }) => group))}
      />
    </>
  );
}
