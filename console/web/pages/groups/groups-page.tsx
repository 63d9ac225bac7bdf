import { SearchX, Users } from "lucide-preact";
import type { VNode } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { GroupState } from "../../../api/cluster-state.ts";
import { type GroupSummary, type GroupType, type LagCause, SUMMARIES_MAX } from "../../../api/groups.ts";
import { cluster } from "../../lib/cluster.ts";
import { matcherFor } from "../../lib/filter.ts";
import { parameter, setParameters } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { commandFor } from "../../lib/session.ts";
import { useCall } from "../../lib/use-call.ts";
import { Button } from "../../ui/button.tsx";
import { CodeBlock } from "../../ui/code.tsx";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { FilterInput, Segmented } from "../../ui/fields.tsx";
import { Page } from "../../ui/page.tsx";
import { Empty, Loading, ProblemNotice } from "../../ui/states.tsx";
import { Badge, Count, Duration, Name, type Tone, Unknown } from "../../ui/values.tsx";
import { GroupTabs, Trend, TYPE_LABELS } from "./shared.tsx";

const REFRESH_MS = 5000;
/** Rows that only scroll past are not requested. */
const SCROLL_REST_MS = 120;
const SUMMARIES_KEPT = 1000;

const TYPES = [["all", "All"], ...Object.entries(TYPE_LABELS)] as readonly (readonly [GroupType | "all", string])[];

const TROUBLES: Partial<Record<LagCause, readonly [label: string, tone: Tone]>> = {
  "out-of-range": ["Out of range", "bad"],
  stuck: ["Stuck", "bad"],
  unavailable: ["Partition offline", "bad"],
  blocked: ["Blocked", "warning"],
  rebalancing: ["Rebalancing", "warning"],
  "no-members": ["No members", "warning"],
  unassigned: ["Not assigned", "warning"],
};

interface Row extends GroupState {
  readonly summary: GroupSummary | undefined;
}

/** Apache Kafka does not report where the records end, but a summary may have found that only markers are left. */
const lagOf = ({ summary, lagRecords, isLagPartial }: Row): number | null =>
  summary?.cause === "markers-only" && isLagPartial !== true ? 0 : lagRecords;

function Status({ state, summary }: Row): VNode {
  const trouble = summary && TROUBLES[summary.cause];
  return trouble === undefined ? <span class="muted">{state}</span> : <Badge tone={trouble[1]}>{trouble[0]}</Badge>;
}

const COLUMNS: readonly Column<Row>[] = [
  { label: "Group", cell: ({ id }) => <Name text={id} href={paths.group(id)} />, sortBy: ({ id }) => id },
  {
    label: "Lag",
    cell: (row) => <Count value={lagOf(row)} isPartial={row.isLagPartial} />,
    sortBy: lagOf,
    isNumeric: true,
    widthRem: 6,
  },
  {
    label: "Lag in time",
    cell: ({ summary }) => (summary?.lagRecords === 0 ? null : <Duration ms={summary?.lagMs ?? null} />),
    isNumeric: true,
    widthRem: 8,
  },
  {
    label: "Trend",
    cell: (row) => <Trend trend={row.lagTrend} lagRecords={lagOf(row)} />,
    sortBy: ({ lagTrend }) => lagTrend,
    isNumeric: true,
    widthRem: 8,
  },
  { label: "State", cell: (row) => <Status {...row} />, sortBy: ({ state }) => state, widthRem: 9 },
  {
    label: "Members",
    cell: ({ summary }) => <Count value={summary?.memberCount ?? null} />,
    isNumeric: true,
    widthRem: 5.5,
  },
  { label: "Type", cell: ({ type }) => TYPE_LABELS[type], sortBy: ({ type }) => type, widthRem: 6.5 },
  { label: "Topics", cell: ({ topics }) => (topics === null ? <Unknown /> : <Name text={topics.join(", ")} />) },
];

function GroupsTable({ groups }: { groups: readonly GroupState[] }): VNode {
  const [visible, setVisible] = useState<readonly Pick<GroupState, "id" | "type">[]>([]);
  const timer = useRef<ReturnType<typeof setTimeout> | undefined>(undefined);
  useEffect(() => () => clearTimeout(timer.current), []);
  const request = (rows: readonly Row[]): void => {
    // Sorted by id, so that a change of the rows' order repeats no request.
    const next = rows.slice(0, SUMMARIES_MAX).map(({ id, type }) => ({ id, type }));
    next.sort((a, b) => (a.id < b.id ? -1 : 1));
    clearTimeout(timer.current);
    timer.current = setTimeout(() => setVisible(next), visible.length === 0 ? 0 : SCROLL_REST_MS);
  };
  const input = visible.length === 0 ? null : { groups: visible };
  const { data, problem, reload } = useCall("groups.summaries", input, { refreshMs: REFRESH_MS, keepsData: true });
  const [summaries] = useState(() => new Map<string, GroupSummary>());
  const rows = useMemo(() => {
    if (summaries.size > SUMMARIES_KEPT) summaries.clear();
    for (const summary of data ?? []) summaries.set(summary.id, summary);
    return groups.map((group) => ({ ...group, summary: summaries.get(group.id) }));
  }, [groups, data]);
  return (
    <>
      {problem !== null && problem.kind !== "disconnected" && <ProblemNotice problem={problem} onRetry={reload} />}
      <DataTable
        label="Groups"
        columns={COLUMNS}
        rows={rows}
        keyOf={({ id }) => id}
        initialSort={{ label: "Lag", isDescending: true }}
        onVisibleRows={request}
      />
    </>
  );
}

function GroupList({ groups }: { groups: readonly GroupState[] }): VNode {
  const filter = parameter("q") ?? "";
  const type = TYPES.find(([one]) => one === parameter("type"))?.[0] ?? "all";
  const shown = useMemo(() => {
    const matches = matcherFor(filter);
    return groups.filter(
      (one) => (type === "all" || one.type === type) && matches([one.id, ...(one.topics ?? [])].join(" ")),
    );
  }, [groups, filter, type]);
  return (
    <>
      <div class="row">
        <FilterInput label="Filter by group or topic" value={filter} onChange={(text) => setParameters({ q: text })} />
        <Segmented
          label="Group type"
          value={type}
          options={TYPES}
          onChange={(next) => setParameters({ type: next === "all" ? null : next })}
        />
      </div>
      {shown.length > 0 ? (
        <GroupsTable groups={shown} />
      ) : (
        <Empty icon={SearchX} title="No group matches">
          <Button onClick={() => setParameters({ q: null, type: null })}>Show all groups</Button>
        </Empty>
      )}
    </>
  );
}

export function GroupsPage(): VNode {
  const state = cluster.value?.isMeasured === true ? cluster.value : null;
  const topic = state?.topics.find(({ isInternal }) => !isInternal)?.name ?? "my-topic";
  return (
    <Page title="Groups">
      <GroupTabs current="groups" />
      {state === null && <Loading />}
      {state !== null && state.groups.length > 0 && <GroupList groups={state.groups} />}
      {state?.groups.length === 0 && (
        <Empty icon={Users} title="No groups yet">
          <p>A group appears when a consumer joins it, if your ACLs allow you to describe it.</p>
          <CodeBlock text={commandFor(["consume", "--group", "my-group"], [topic])} what="command" />
        </Empty>
      )}
    </Page>
  );
}
