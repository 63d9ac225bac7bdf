import "./overview.css";
import { CircleAlert, CircleCheck, CircleDashed, Plus, TriangleAlert } from "lucide-preact";
import type { VNode } from "preact";
import type { ClusterState } from "../../../api/cluster-state.ts";
import { summaryOf } from "../../../api/cluster-summary.ts";
import { cluster, connection } from "../../lib/cluster.ts";
import { paths } from "../../lib/paths.ts";
import { commandFor, currentSession } from "../../lib/session.ts";
import { Button } from "../../ui/button.tsx";
import { CodeBlock } from "../../ui/code.tsx";
import { DegradedBrokers } from "../../ui/degraded-brokers.tsx";
import { FaultToleranceNotice } from "../../ui/fault-tolerance-notice.tsx";
import { Section, useTitle } from "../../ui/page.tsx";
import { Loading } from "../../ui/states.tsx";
import { MirrorIssues } from "../topics/mirror-notice.tsx";
import { BackupSection } from "./backup-section.tsx";
import { Figures } from "./figures.tsx";
import { PartitionsSection } from "./partitions-section.tsx";
import { Timeline } from "./timeline.tsx";

const ICONS = { good: CircleCheck, warning: TriangleAlert, bad: CircleAlert } as const;

function FirstSteps(): VNode {
  const { bootstrap, isReadOnly } = currentSession();
  return (
    <Section title="No topics yet">
      <div class="card stack first-steps">
        <p class="muted">Topics that you may describe appear here. Point any Kafka client at this cluster:</p>
        <CodeBlock text={`bootstrap.servers=${bootstrap}`} what="bootstrap servers" />
        <p class="muted">Or produce and consume a record in a terminal:</p>
        <CodeBlock text={`echo hello | ${commandFor(["produce", "greetings"])}`} what="produce command" />
        <CodeBlock text={commandFor(["consume", "greetings"])} what="consume command" />
        {!isReadOnly && (
          <div>
            <Button kind="primary" icon={Plus} href={paths.createTopic}>
              Create a topic
            </Button>
          </div>
        )}
      </div>
    </Section>
  );
}

function Overview({ state }: { state: ClusterState }): VNode {
  const { tone, sentence } = summaryOf(state);
  const isOld = connection.value !== "live";
  const Icon = isOld ? CircleDashed : ICONS[tone];
  useTitle("Overview");
  return (
    <>
      <div class={`summary summary-${isOld ? "old" : tone}`} role="status">
        <Icon size={24} aria-hidden="true" />
        <h1>{isOld ? `Last known: ${sentence}` : sentence}</h1>
      </div>
      {state.brokers.length > 0 && (
        <>
          <DegradedBrokers brokers={state.brokers} />
          <Figures state={state} />
          <BackupSection state={state} />
          <div class="overview-columns">
            {state.topics.length === 0 ? <FirstSteps /> : <PartitionsSection state={state} />}
            <Timeline state={state} />
          </div>
          <FaultToleranceNotice topics={state.topics} brokers={state.brokers.length} />
          <MirrorIssues />
        </>
      )}
    </>
  );
}

export function OverviewPage(): VNode {
  const state = cluster.value;
  return <div class="page">{state === null ? <Loading rows={8} /> : <Overview state={state} />}</div>;
}
