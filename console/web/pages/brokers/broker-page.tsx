import { ServerOff } from "lucide-preact";
import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import { type BrokerLoad, brokerLoads } from "../../../api/broker-load.ts";
import type { ClusterState } from "../../../api/cluster-state.ts";
import { exact } from "../../../api/format.ts";
import { cluster } from "../../lib/cluster.ts";
import { parameter } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { Button } from "../../ui/button.tsx";
import { DegradedBrokers } from "../../ui/degraded-brokers.tsx";
import { Facts, Page, Tabs } from "../../ui/page.tsx";
import { Empty, Loading } from "../../ui/states.tsx";
import { Bytes, Name, Unknown } from "../../ui/values.tsx";
import { SettingsTable } from "../topics/settings-table.tsx";
import { BrokerReplicas } from "./broker-replicas.tsx";
import { BrokerStatus } from "./broker-status.tsx";
import { Reassignments } from "./reassignments.tsx";

const TABS = { replicas: "Replicas", settings: "Settings", cluster: "Settings of all brokers" } as const;
const TAB_NAMES = Object.keys(TABS) as (keyof typeof TABS)[];

function OwnSettings({ broker: { id, isAlive } }: { broker: BrokerLoad }): VNode {
  if (isAlive) return <SettingsTable key={id} resource={{ kind: "broker", name: String(id) }} />;
  return (
    <Empty icon={ServerOff} title="This broker is down">
      <p>Only a running broker reports its settings. They appear here when it is back.</p>
    </Empty>
  );
}

function BrokerDetails({ state, broker }: { state: ClusterState; broker: BrokerLoad }): VNode {
  const { id, address, rack, leaders, preferred, replicas, sizeBytes } = broker;
  const current = TAB_NAMES.find((name) => name === parameter("tab")) ?? "replicas";
  const tabs = TAB_NAMES.map((name) => ({
    label: TABS[name],
    href: paths.broker(id) + (name === "replicas" ? "" : `?tab=${name}`),
    isCurrent: name === current,
  }));
  return (
    <>
      <Facts
        facts={[
          ["Address", address === null ? <Unknown /> : <Name text={address} />],
          ["Rack", rack === null ? <span class="muted">none</span> : <Name text={rack} />],
          ["Leader of", exact(leaders)],
          ["Preferred leader of", exact(preferred)],
          ["Replicas", exact(replicas)],
          ["Size", <Bytes key="size" value={sizeBytes} isPartial={broker.isSizePartial} />],
        ]}
      />
      <DegradedBrokers brokers={[broker]} />
      <Reassignments state={state} broker={id} />
      <Tabs label="Views of the broker" tabs={tabs} />
      {current === "replicas" && <BrokerReplicas topics={state.topics} broker={id} />}
      {current === "settings" && <OwnSettings broker={broker} />}
      {current === "cluster" && <SettingsTable resource={{ kind: "broker", name: "" }} />}
    </>
  );
}

export function BrokerPage({ id }: { id: string }): VNode {
  const state = cluster.value;
  const loads = useMemo(() => (state === null ? [] : brokerLoads(state)), [state?.brokers, state?.topics]);
  const broker = loads.find((load) => String(load.id) === id);
  const missing = (
    <Empty icon={ServerOff} title={loads.length === 0 ? "No broker has responded yet" : `There is no broker ${id}`}>
      <Button href={paths.brokers}>Show all brokers</Button>
    </Empty>
  );
  return (
    <Page
      title={`Broker ${id}`}
      parent={{ label: "Brokers", href: paths.brokers }}
      badges={broker !== undefined && <BrokerStatus broker={broker} />}
    >
      {state === null ? <Loading /> : broker === undefined ? missing : <BrokerDetails state={state} broker={broker} />}
    </Page>
  );
}
