import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { ClusterState, PartitionState } from "../../../api/cluster-state.ts";
import { counted, exact } from "../../../api/format.ts";
import { SHOWN_HEALTHS, shownHealth } from "../../../api/shown-health.ts";
import { parameter, setParameters } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { Segmented } from "../../ui/fields.tsx";
import { Section } from "../../ui/page.tsx";
import { Ago, HealthBadge, healthLabel, Name } from "../../ui/values.tsx";
import { hasLeaderColours } from "./map-drawing.ts";
import { PartitionMap, pointingAt } from "./partition-map.tsx";

interface Row extends PartitionState {
  readonly topic: string;
  readonly partition: number;
}

const COLUMNS: readonly Column<Row>[] = [
  {
    label: "Topic",
    cell: ({ topic }) => <Name text={topic} href={paths.topic(topic, "partitions")} />,
    sortBy: ({ topic }) => topic,
  },
  { label: "Partition", cell: ({ partition }) => partition, isNumeric: true, widthRem: 6 },
  {
    label: "State",
    cell: (row) => <HealthBadge health={shownHealth(row)} />,
    sortBy: (row) => SHOWN_HEALTHS.indexOf(shownHealth(row)),
    widthRem: 11,
  },
  {
    label: "Leader",
    cell: ({ leader }) => (leader < 0 ? "none" : leader),
    sortBy: ({ leader }) => leader,
    widthRem: 6,
  },
  { label: "Replicas", cell: ({ replicas }) => replicas.join(", "), widthRem: 7 },
  { label: "ISR", cell: ({ isr }) => isr.join(", "), widthRem: 7 },
];

/** The facts of the map, for keyboards and screen readers. */
function PartitionTable({ state: { topics } }: { state: ClusterState }): VNode {
  const rows = useMemo(
    () =>
      topics
        .toSorted((a, b) => Number(a.isInternal) - Number(b.isInternal))
        .flatMap(({ name, partitions }) => partitions.map((one, partition) => ({ ...one, topic: name, partition }))),
    [topics],
  );
  return (
    <DataTable
      label="All partitions"
      columns={COLUMNS}
      rows={rows}
      keyOf={({ topic, partition }) => `${topic}-${partition}`}
      initialSort={{ label: "State", isDescending: true }}
    />
  );
}

function BrokerStrip({ state: { brokers, topics } }: { state: ClusterState }): VNode {
  const leaders = new Map<number, number>();
  for (const { partitions } of topics) {
    for (const { leader } of partitions) leaders.set(leader, (leaders.get(leader) ?? 0) + 1);
  }
  const isColoured = hasLeaderColours(brokers, topics);
  const isCompact = brokers.length > 12;
  return (
    <ul class="broker-strip" aria-label="Brokers">
      {brokers.map(({ id, isAlive, isUnreachable, sinceMs, degradation }, index) => (
        <li key={id}>
          <a
            href={paths.broker(id)}
            class={isAlive && isUnreachable !== true ? undefined : "is-down"}
            {...pointingAt({ leader: id })}
          >
            {isColoured && isAlive && <span class="swatch" style={{ background: `var(--leader-${index})` }} />}
            <strong>{isCompact ? id : `Broker ${id}`}</strong>
            {isUnreachable === true ? (
              <span>does not respond</span>
            ) : isAlive && degradation !== undefined ? (
              <span>{degradation.state}</span>
            ) : isAlive ? (
              !isCompact && <span class="muted">leads {exact(leaders.get(id) ?? 0)}</span>
            ) : (
              <span>
                {sinceMs === null ? (
                  "down"
                ) : (
                  <>
                    went down <Ago atMs={sinceMs} />
                  </>
                )}
              </span>
            )}
          </a>
        </li>
      ))}
    </ul>
  );
}

const VIEWS = [
  ["map", "Map"],
  ["table", "Table"],
] as const;

export function PartitionsSection({ state }: { state: ClusterState }): VNode {
  const view = parameter("view") === "table" ? "table" : "map";
  const counts = new Map(SHOWN_HEALTHS.map((health) => [health, 0]));
  for (const { partitions } of state.topics) {
    for (const health of partitions.map(shownHealth)) counts.set(health, counts.get(health)! + 1);
  }
  const present = [...counts].filter(([, count]) => count > 0);
  const label = present.map(([health, count]) => `${healthLabel(health)}: ${counted(count, "partition")}`).join(". ");
  const choose = (chosen: string): void => setParameters({ view: chosen === "map" ? null : chosen });
  return (
    <Section title="Partitions" actions={<Segmented label="View" value={view} options={VIEWS} onChange={choose} />}>
      {view === "table" ? (
        <PartitionTable state={state} />
      ) : (
        <div class="card map-card">
          <BrokerStrip state={state} />
          <PartitionMap state={state} label={`Partition map. ${label}`} />
          <div class="map-legend">
            {present.map(([health, count]) => (
              <span key={health}>
                <span class={`swatch swatch-${health}`} />
                {healthLabel(health)} <strong class="number">{exact(count)}</strong>
              </span>
            ))}
            <span class="push">Number: leader. Hollow dot: replica out of sync. Outline: new leader.</span>
          </div>
        </div>
      )}
    </Section>
  );
}
