import "./brokers.css";
import { Flame } from "lucide-preact";
import type { ComponentChildren, VNode } from "preact";
import { printable } from "#base/printable.ts";
import type { BalancingStatus, BrokerLoad } from "#contract/balancing.ts";
import type { HealingStatus } from "#contract/healing.ts";
import type { ClusterState } from "../../../api/cluster-state.ts";
import { bytesParts, capitalized, counted, durationText, exact } from "../../../api/format.ts";
import { paths } from "../../lib/paths.ts";
import { useCall } from "../../lib/use-call.ts";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { Facts, Section } from "../../ui/page.tsx";
import { Notice, ProblemNotice } from "../../ui/states.tsx";
import { Bar, Name, Unknown } from "../../ui/values.tsx";

const REFRESH_MS = 2000;

function Healing({ healing }: { healing: HealingStatus }): VNode | null {
  const { afterMs, brokers, movingPartitions, queuedPartitions, blocked, returning = [] } = healing;
  const duePartitions = movingPartitions + queuedPartitions;
  if (brokers.length + duePartitions + blocked.length + returning.length === 0) return null;
  return (
    <Section title="Healing">
      <div class="card stack">
        {brokers.map(({ broker, replicas, remainingMs }) => (
          <p key={broker}>
            Broker {broker} has {counted(replicas, "replica")} out of sync.
            {afterMs !== null && remainingMs > 0 && ` Healing is due in ${durationText(remainingMs)}.`}
          </p>
        ))}
        {duePartitions > 0 && (
          <p>
            Copying {counted(movingPartitions, "partition")} to other brokers, {exact(queuedPartitions)} queued.
          </p>
        )}
        {returning.map(({ broker, replicas }) => (
          <p key={broker}>
            Broker {broker} gets {counted(replicas, "replica")} back once it stays up.
          </p>
        ))}
        {blocked.map(({ reason, message }) => (
          <Notice key={reason} tone="warning">
            {printable(message)}
          </Notice>
        ))}
      </div>
    </Section>
  );
}

const percent = (share: number): string => `${Math.round(share * 100)} %`;
const rate = (bytesPerSecond: number): string => `${bytesParts(Math.round(bytesPerSecond)).join(" ")}/s`;

function loadColumns(loads: readonly BrokerLoad[]): Column<BrokerLoad>[] {
  const column = (label: string, of: (load: BrokerLoad) => number | null, text: typeof rate): Column<BrokerLoad> => {
    const most = Math.max(1, ...loads.map((load) => of(load) ?? 0));
    const cell = (load: BrokerLoad): VNode => {
      const value = of(load);
      if (value === null) return <Unknown />;
      return (
        <span class="balance">
          <Bar share={value / most} />
          {text(value)}
        </span>
      );
    };
    return { label, sortBy: of, cell };
  };
  return [
    { label: "Broker", widthRem: 7, sortBy: ({ broker }) => broker, cell: ({ broker }) => `Broker ${broker}` },
    column("Traffic in", (load) => load.bytesInPerSecond, rate),
    column("Traffic out", (load) => load.bytesOutPerSecond, rate),
    column("Event loop", (load) => load.eventLoopUtilization, percent),
    column("Disk used", ({ disk }) => disk && disk.usedBytes / (disk.totalBytes || 1), percent),
  ];
}

const aboveMean = (value: number | undefined): ComponentChildren =>
  value === undefined ? <Unknown /> : `${Math.round(value)} % above the mean`;

function Balance({ balancing }: { balancing: BalancingStatus }): VNode {
  const { message, brokers, imbalancePercent, hotPartitions } = balancing;
  return (
    <Section title="Balance">
      <div class="card stack">
        <Facts
          facts={[
            ["Largest broker", aboveMean(imbalancePercent?.size)],
            ["Busiest broker", aboveMean(imbalancePercent?.traffic)],
          ]}
        />
        <p>{printable(capitalized(message))}.</p>
        {hotPartitions.map(({ topic, partition, broker }) => (
          <Notice key={`${topic}/${partition}`} icon={Flame}>
            <p>
              <Name text={`${topic}-${partition}`} href={paths.topic(topic, "partitions")} /> on broker {broker} has
              more traffic than a broker's even share. Add partitions or spread the keys.
            </p>
          </Notice>
        ))}
      </div>
      {brokers.length > 0 && (
        <DataTable label="Load" columns={loadColumns(brokers)} rows={brokers} keyOf={({ broker }) => broker} />
      )}
    </Section>
  );
}

/** Nothing for Apache Kafka, or for a viewer who may not describe the cluster. */
export function AutomaticMoves({ state }: { state: ClusterState }): VNode | null {
  const mayDescribe = state.operations?.includes("DESCRIBE") === true;
  const { data, problem } = useCall("brokers.moves", mayDescribe ? {} : null, { refreshMs: REFRESH_MS });
  if (problem !== null) return <ProblemNotice problem={problem} />;
  if (data === null) return null;
  return (
    <>
      {data.healing !== null && <Healing healing={data.healing} />}
      {data.balancing !== null && <Balance balancing={data.balancing} />}
    </>
  );
}
