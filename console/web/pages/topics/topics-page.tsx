import { Layers, Plus, SearchX } from "lucide-preact";
import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import { type ClusterState, HEALTHS, type TopicState } from "../../../api/cluster-state.ts";
import { counted, exact } from "../../../api/format.ts";
import { replicationFactorOf } from "../../../api/topic-yaml.ts";
import { cluster } from "../../lib/cluster.ts";
import { matcherFor } from "../../lib/filter.ts";
import { parameter, setParameters } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { whyBlocked } from "../../lib/session.ts";
import { Button } from "../../ui/button.tsx";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { Checkbox, FilterInput } from "../../ui/fields.tsx";
import { Page } from "../../ui/page.tsx";
import { Empty, Loading } from "../../ui/states.tsx";
import { Bytes, Count, HealthBadge, Name } from "../../ui/values.tsx";
import { CreateTopicDialog } from "./create-dialog.tsx";
import { MirrorBadge, MirrorIssues } from "./mirror-notice.tsx";

interface Row {
  readonly topic: TopicState;
  readonly groups: number | null;
}

const numeric = (label: string, sortBy: (row: Row) => number | null, cell: (value: number | null) => VNode) => ({
  label,
  sortBy,
  cell: (row: Row) => cell(sortBy(row)),
  isNumeric: true,
  widthRem: 7.25,
});
const count = (value: number | null): VNode => <Count value={value} />;

const COLUMNS: readonly Column<Row>[] = [
  {
    label: "Topic",
    sortBy: ({ topic }) => topic.name,
    cell: ({ topic }) => <Name text={topic.name} href={paths.topic(topic.name)} />,
  },
  {
    label: "State",
    widthRem: 10,
    // The first click lists the worst first.
    sortBy: ({ topic }) => -HEALTHS.indexOf(topic.health),
    cell: ({ topic }) => <HealthBadge health={topic.health} />,
  },
  numeric("Partitions", ({ topic }) => topic.partitions.length, count),
  numeric("Replicas", ({ topic }) => replicationFactorOf(topic), count),
  numeric("Records", ({ topic }) => topic.records, count),
  {
    ...numeric("Rate", ({ topic }) => topic.recordsPerSecond, count),
    cell: ({ topic }) => <Count value={topic.recordsPerSecond} isPartial={topic.isRatePartial} per="s" />,
  },
  numeric(
    "Size",
    ({ topic }) => topic.sizeBytes,
    (value) => <Bytes value={value} />,
  ),
  numeric("Groups", ({ groups }) => groups, count),
];

const remoteColumn: Column<Row> = {
  ...numeric("Remote", ({ topic }) => topic.remoteBytes, count),
  cell: ({ topic }) => (topic.isTiered ? <Bytes value={topic.remoteBytes} /> : ""),
};
/** For a list with a tiered topic. */
const TIERED_COLUMNS = COLUMNS.flatMap((column) => (column.label === "Size" ? [column, remoteColumn] : [column]));

/** For a list with a mirrored topic. */
const MIRROR_COLUMNS: readonly Column<Row>[] = [
  {
    label: "Mirror",
    widthRem: 8.5,
    sortBy: ({ topic: { mirror } }) => (mirror === null ? 0 : mirror.failure === null ? -1 : -2),
    cell: ({ topic: { mirror } }) => (mirror === null ? "" : <MirrorBadge mirror={mirror} />),
  },
  {
    ...numeric("Mirror lag", ({ topic }) => topic.mirror?.lagRecords ?? null, count),
    cell: ({ topic: { mirror } }) => (mirror === null ? "" : count(mirror.lagRecords)),
  },
];

function columnsOf({ isTiered, isMirrored }: { isTiered: boolean; isMirrored: boolean }): readonly Column<Row>[] {
  const columns = isTiered ? TIERED_COLUMNS : COLUMNS;
  return isMirrored ? columns.toSpliced(2, 0, ...MIRROR_COLUMNS) : columns;
}

function rowsOf({ topics, groups, isMeasured }: ClusterState): Row[] {
  const counts = new Map<string, number>();
  for (const name of groups.flatMap((group) => group.topics ?? [])) counts.set(name, (counts.get(name) ?? 0) + 1);
  return topics.map((topic) => ({ topic, groups: isMeasured ? (counts.get(topic.name) ?? 0) : null }));
}

/** Only brokers can tell whether a user may create a topic: an ACL may allow it for some names. */
const whyNoCreation = () => whyBlocked({ operation: "CREATE", resource: "cluster" }, null);
const openDialog = (): void => setParameters({ create: "1" });

function NoRows({ query, foldedMatches }: { query: string; foldedMatches: number }): VNode {
  if (query.trim() === "") {
    return (
      <Empty icon={Layers} title="No topics yet">
        <p>This list shows the topics that you may describe.</p>
        <Button blocked={whyNoCreation()} onClick={openDialog}>
          Create the first topic
        </Button>
      </Empty>
    );
  }
  return (
    <Empty icon={SearchX} title={`No topic matches "${query}"`}>
      {foldedMatches > 0 ? (
        <Button onClick={() => setParameters({ internal: "1" })}>
          Show {counted(foldedMatches, "internal topic")}
        </Button>
      ) : (
        <Button onClick={() => setParameters({ q: null })}>Clear the filter</Button>
      )}
    </Empty>
  );
}

function TopicList({ state }: { state: ClusterState }): VNode {
  const [query, showsInternal] = [parameter("q") ?? "", parameter("internal") === "1"];
  const all = useMemo(() => rowsOf(state), [state.topics, state.groups, state.isMeasured]);
  const { rows, internal } = useMemo(() => {
    const matches = matcherFor(query);
    const found = all.filter(({ topic }) => matches(topic.name));
    // Trouble is never folded away.
    const isFolded = ({ topic }: Row): boolean => !showsInternal && topic.isInternal && topic.health === "healthy";
    return {
      rows: found.filter((row) => !isFolded(row)),
      internal: found.filter((row) => row.topic.isInternal).length,
    };
  }, [all, query, showsInternal]);
  const isTiered = all.some(({ topic }) => topic.isTiered);
  const isMirrored = all.some(({ topic }) => topic.mirror !== null);
  const columns = useMemo(() => columnsOf({ isTiered, isMirrored }), [isTiered, isMirrored]);
  const partitions = rows.reduce((sum, { topic }) => sum + topic.partitions.length, 0);
  return (
    <>
      <div class="row">
        <FilterInput label="Filter topics" value={query} onChange={(q) => setParameters({ q })} />
        {(internal > 0 || showsInternal) && (
          <Checkbox
            label={`Internal topics (${exact(internal)})`}
            isChecked={showsInternal}
            onChange={(isChecked) => setParameters({ internal: isChecked ? "1" : null })}
          />
        )}
        <span class="muted number push" role="status">
          {counted(rows.length, "topic")}, {counted(partitions, "partition")}
        </span>
      </div>
      {rows.length === 0 ? (
        <NoRows query={query} foldedMatches={internal} />
      ) : (
        <DataTable
          label="Topics"
          columns={columns}
          rows={rows}
          keyOf={({ topic }) => topic.name}
          initialSort={{ label: "Topic", isDescending: false }}
        />
      )}
    </>
  );
}

export function TopicsPage(): VNode {
  const [state, blocked] = [cluster.value, whyNoCreation()];
  const create = (
    <Button kind="primary" icon={Plus} blocked={blocked} onClick={openDialog}>
      Create topic
    </Button>
  );
  return (
    <Page title="Topics" actions={create}>
      <MirrorIssues />
      {state === null || state.updatedAtMs === 0 ? <Loading /> : <TopicList state={state} />}
      {parameter("create") === "1" && blocked === null && (
        <CreateTopicDialog onClose={() => setParameters({ create: null })} />
      )}
    </Page>
  );
}
