import { Plus, SearchX, Trash } from "lucide-preact";
import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import { shellCommand } from "#base/shell-command.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import { END_WAIT_ADVICE, advisedPartitionOf, endWaitArguments } from "#contract/wait-advice.ts";
import type { ClusterState, TopicState } from "../../../api/cluster-state.ts";
import { exact } from "../../../api/format.ts";
import { replicationFactorOf } from "../../../api/topic-yaml.ts";
import { cluster, hasSchemas, topicNamed } from "../../lib/cluster.ts";
import { paths } from "../../lib/paths.ts";
import { currentSession, whyBlocked } from "../../lib/session.ts";
import { useCall } from "../../lib/use-call.ts";
import { Button } from "../../ui/button.tsx";
import { CodeBlock } from "../../ui/code.tsx";
import { DenialAdvice } from "../../ui/denial-advice.tsx";
import { DegradedBrokers } from "../../ui/degraded-brokers.tsx";
import { FaultToleranceNotice } from "../../ui/fault-tolerance-notice.tsx";
import { Facts, Page, Tabs } from "../../ui/page.tsx";
import { Empty, Loading, Notice } from "../../ui/states.tsx";
import { Badge, Bytes, Count, HealthBadge, Name } from "../../ui/values.tsx";
import { RecordsTab } from "../records/records-tab.tsx";
import { REFRESH_MS } from "../schemas/parts.tsx";
import { GroupsTab } from "./groups-tab.tsx";
import { MirrorBadge, MirrorIssues, MirrorNotice, mirrorFacts } from "./mirror-notice.tsx";
import { PartitionsTab } from "./partitions-tab.tsx";
import { SettingsTab } from "./settings-tab.tsx";
import { DeleteDialog, GrowDialog } from "./topic-dialogs.tsx";

const PARENT = { label: "Topics", href: paths.topics };

function MissingTopic({ name }: { name: string }): VNode {
  const acl = topicNameProblem(name) === null ? ({ operation: "DESCRIBE", resource: "topic", name } as const) : null;
  const advice = useCall("access.explainDenial", acl).data;
  return (
    <Empty icon={SearchX} title="Topic not found">
      {advice !== null && advice.cause !== "none" && (
        <>
          <p>It does not exist, or you may not describe it.</p>
          <DenialAdvice advice={advice} />
        </>
      )}
      <Button href={paths.topics}>Show all topics</Button>
    </Empty>
  );
}

/** Links to the subjects with the default names. The Schemas page reports a registry that is unavailable. */
function useSchemaFacts(topic: string): (readonly [string, VNode])[] {
  const input = hasSchemas.value === true ? { prefix: `${topic}-` } : null;
  const { data } = useCall("schemas.subjects", input, { refreshMs: REFRESH_MS });
  return Object.entries({ "Key schema": `${topic}-key`, "Value schema": `${topic}-value` })
    .filter(([, subject]) => data?.includes(subject))
    .map(([label, subject]) => [label, <Name key={label} text={subject} href={paths.subject(subject)} />]);
}

function TopicFacts({ topic }: { topic: TopicState }): VNode {
  const schemaFacts = useSchemaFacts(topic.name);
  const factor = replicationFactorOf(topic);
  const minIsr = topic.minIsr !== null && <span class="unit"> (min ISR {topic.minIsr})</span>;
  const replicas = (
    <>
      {factor}
      {minIsr}
    </>
  );
  return (
    <Facts
      facts={[
        ["State", <HealthBadge key="state" health={topic.health} />],
        ["Rate", <Count key="rate" value={topic.recordsPerSecond} isPartial={topic.isRatePartial} per="s" />],
        ["Records (about)", <Count key="records" value={topic.records} />],
        [topic.isTiered ? "Local size per replica" : "Size per replica", <Bytes key="size" value={topic.sizeBytes} />],
        ...(topic.isTiered ? [["Remote size", <Bytes key="remote" value={topic.remoteBytes} />] as const] : []),
        ["Partitions", exact(topic.partitions.length)],
        ["Replicas", replicas],
        ...(topic.owner === null ? [] : [["Topic resource", <Name key="owner" text={topic.owner} />] as const]),
        ...(topic.mirror === null ? [] : mirrorFacts(topic.mirror)),
        ...schemaFacts,
      ]}
    />
  );
}

function WaitNotice({ topic, state }: { topic: TopicState; state: ClusterState }): VNode {
  const isUp = (broker: number): boolean => state.brokers.some(({ id, isAlive }) => id === broker && isAlive);
  const advised = advisedPartitionOf(
    topic.partitions.flatMap(({ leader, replicas }, partition) =>
      leader < 0 ? { topic: topic.name, partition, isElectable: replicas.some(isUp) } : [],
    ),
  );
  if (advised === null || topic.isAwaitingRestart) return <Notice tone="bad">{topic.wait}</Notice>;
  const command = shellCommand([...endWaitArguments(advised), ...currentSession().commandOptions]);
  return (
    <Notice tone="bad">
      <p>
        {topic.wait} {END_WAIT_ADVICE}:
      </p>
      <CodeBlock text={command} what="command" />
    </Notice>
  );
}

function ExistingTopic({ topic, state, tab }: { topic: TopicState; state: ClusterState; tab: string }): VNode {
  const { name, operations, mirror } = topic;
  const [dialog, setDialog] = useState<"grow" | "delete" | null>(null);
  const groups = useMemo(() => state.groups.filter(({ topics }) => topics?.includes(name)), [state.groups, name]);
  // DELETE on the cluster allows deletion too, but brokers do not report it. An administrator may have it.
  const deleteOperations = state.operations?.includes("ALTER") === true ? null : operations;
  const actions = !topic.isInternal && (
    <>
      <Button
        icon={Plus}
        blocked={whyBlocked({ operation: "ALTER", resource: "topic", name }, operations)}
        onClick={() => setDialog("grow")}
      >
        Add partitions
      </Button>
      <Button
        icon={Trash}
        blocked={whyBlocked({ operation: "DELETE", resource: "topic", name }, deleteOperations)}
        onClick={() => setDialog("delete")}
      >
        Delete
      </Button>
    </>
  );
  const link = (label: string, to?: "partitions" | "groups" | "settings", count?: number) => ({
    label,
    count,
    href: paths.topic(name, to),
    isCurrent: tab === (to ?? "records"),
  });
  const tabs = [
    link("Records"),
    link("Partitions", "partitions", topic.partitions.length),
    link("Groups", "groups", state.isMeasured ? groups.length : undefined),
    link("Settings", "settings"),
  ];
  const badge = mirror === null ? topic.isInternal && <Badge>Internal</Badge> : <MirrorBadge mirror={mirror} />;
  return (
    <Page title={name} parent={PARENT} badges={badge} actions={actions}>
      <TopicFacts topic={topic} />
      {topic.wait !== null && <WaitNotice topic={topic} state={state} />}
      {mirror !== null && <MirrorNotice topic={name} mirror={mirror} />}
      <MirrorIssues topic={name} />
      <DegradedBrokers
        brokers={state.brokers.filter(
          ({ id, degradation }) => degradation && topic.partitions.some(({ replicas }) => replicas.includes(id)),
        )}
      />
      <FaultToleranceNotice topics={[topic]} brokers={state.brokers.length} />
      <Tabs label="Views of the topic" tabs={tabs} />
      {tab === "records" && <RecordsTab topic={name} />}
      {tab === "partitions" && <PartitionsTab topic={topic} />}
      {tab === "groups" && (state.isMeasured ? <GroupsTab topic={topic} groups={groups} /> : <Loading />)}
      {tab === "settings" && <SettingsTab topic={topic} />}
      {dialog === "grow" && <GrowDialog topic={topic} onClose={() => setDialog(null)} />}
      {dialog === "delete" && <DeleteDialog topic={topic} groups={groups.length} onClose={() => setDialog(null)} />}
    </Page>
  );
}

export function TopicPage({ name, tab }: { name: string; tab?: string | undefined }): VNode {
  const [state, topic] = [cluster.value, topicNamed(name)];
  if (state === null || topic === undefined) {
    return (
      <Page title={name} parent={PARENT}>
        {state === null || state.updatedAtMs === 0 ? <Loading /> : <MissingTopic name={name} />}
      </Page>
    );
  }
  const shown = ["partitions", "groups", "settings"].find((one) => one === tab) ?? "records";
  return <ExistingTopic key={name} topic={topic} state={state} tab={shown} />;
}
