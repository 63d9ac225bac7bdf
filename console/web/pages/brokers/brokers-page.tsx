import "./brokers.css";
import { Crown, ServerOff } from "lucide-preact";
import type { ComponentChildren, VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import { type BrokerLoad, brokerLoads } from "../../../api/broker-load.ts";
import { partialSum } from "#base/partial-sum.ts";
import type { ClusterState } from "../../../api/cluster-state.ts";
import { counted, exact } from "../../../api/format.ts";
import { cluster } from "../../lib/cluster.ts";
import { paths } from "../../lib/paths.ts";
import { whyBlocked } from "../../lib/session.ts";
import { Button } from "../../ui/button.tsx";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { DegradedBrokers } from "../../ui/degraded-brokers.tsx";
import { Facts, Page } from "../../ui/page.tsx";
import { Empty, Loading, Notice } from "../../ui/states.tsx";
import { Bar, Bytes, Name, Unknown } from "../../ui/values.tsx";
import { AutomaticMoves } from "./automatic-moves.tsx";
import { BrokerStatus } from "./broker-status.tsx";
import { ElectionDialog } from "./election-dialog.tsx";
import { Reassignments } from "./reassignments.tsx";

type Figure = "leaders" | "replicas" | "sizeBytes" | "electable";
type Shown = (value: number, load: BrokerLoad) => ComponentChildren;

const sum = (loads: readonly BrokerLoad[], figure: Figure): number =>
  loads.reduce((total, load) => total + (load[figure] ?? 0), 0);

const isCalm = ({ isAlive, outOfSync, damaged }: BrokerLoad): boolean => isAlive && outOfSync + damaged === 0;

function columnsFor(loads: readonly BrokerLoad[]): Column<BrokerLoad>[] {
  const balance = (label: string, figure: Figure, shown: Shown): Column<BrokerLoad> => {
    const most = Math.max(1, ...loads.map((load) => load[figure] ?? 0));
    const cell = (load: BrokerLoad): VNode =>
      load[figure] === null ? (
        <Unknown />
      ) : (
        <span class="balance">
          <Bar share={load[figure] / most} />
          {shown(load[figure], load)}
        </span>
      );
    return { label, widthRem: 12.5, sortBy: (load) => load[figure], cell };
  };
  const text = (label: string, field: "rack" | "address"): Column<BrokerLoad> => ({
    label,
    sortBy: (load) => load[field],
    cell: ({ [field]: value }) => (value === null ? <Unknown /> : <Name text={value} />),
  });
  return [
    {
      label: "Broker",
      widthRem: 7,
      sortBy: ({ id }) => id,
      cell: ({ id }) => <a href={paths.broker(id)}>Broker {id}</a>,
    },
    {
      label: "State",
      widthRem: loads.every(isCalm) ? 4.5 : 13,
      sortBy: ({ isAlive, outOfSync }) => (isAlive ? -outOfSync : -Number.MAX_VALUE),
      cell: (load) => <BrokerStatus broker={load} />,
    },
    balance("Leaders", "leaders", (value) => exact(value)),
    balance("Replicas", "replicas", (value) => exact(value)),
    balance("Size", "sizeBytes", (value, { isSizePartial }) => <Bytes value={value} isPartial={isSizePartial} />),
    ...(loads.some(({ rack }) => rack !== null) ? [{ ...text("Rack", "rack"), widthRem: 8 }] : []),
    text("Address", "address"),
  ];
}

function BrokerList({ state, loads }: { state: ClusterState; loads: readonly BrokerLoad[] }): VNode {
  const columns = useMemo(() => columnsFor(loads), [loads]);
  const electable = sum(loads, "electable");
  const size = partialSum(
    sum(loads, "sizeBytes"),
    loads.some(({ isSizePartial }) => isSizePartial === true),
  );
  return (
    <>
      <Facts
        facts={[
          ["Up", `${loads.filter(({ isAlive }) => isAlive).length} of ${loads.length}`],
          ["Partitions", exact(state.topics.reduce((total, { partitions }) => total + partitions.length, 0))],
          ["Replicas", exact(sum(loads, "replicas"))],
          ["Size of all replicas", <Bytes key="size" {...size} />],
        ]}
      />
      <DataTable label="Brokers" columns={columns} rows={loads} keyOf={({ id }) => id} />
      <DegradedBrokers brokers={loads} />
      {electable > 0 && (
        <Notice icon={Crown}>
          Leadership is out of balance: the preferred leader of {counted(electable, "partition")} is in sync but does
          not lead.
        </Notice>
      )}
      <AutomaticMoves state={state} />
      <Reassignments state={state} />
    </>
  );
}

export function BrokersPage(): VNode {
  const state = cluster.value;
  const loads = useMemo(() => (state === null ? [] : brokerLoads(state)), [state?.brokers, state?.topics]);
  const [isElecting, setElecting] = useState(false);
  const elect = (
    <Button
      icon={Crown}
      blocked={whyBlocked({ operation: "ALTER", resource: "cluster" }, state?.operations)}
      isDisabled={loads.length === 0}
      onClick={() => setElecting(true)}
    >
      Elect preferred leaders
    </Button>
  );
  return (
    <Page title="Brokers" actions={elect}>
      {state === null && <Loading />}
      {state !== null && loads.length === 0 && <Empty icon={ServerOff} title="No broker has responded yet" />}
      {state !== null && loads.length > 0 && <BrokerList state={state} loads={loads} />}
      {isElecting && <ElectionDialog electable={sum(loads, "electable")} onClose={() => setElecting(false)} />}
    </Page>
  );
}
