import "./topics.css";
import type { VNode } from "preact";
import type { TopicState } from "../../../api/cluster-state.ts";
import type { Setting } from "../../../api/settings.ts";
import { topicYaml } from "../../../api/topic-yaml.ts";
import { currentSession } from "../../lib/session.ts";
import { CodeBlock } from "../../ui/code.tsx";
import { Section } from "../../ui/page.tsx";
import { SettingsTable } from "./settings-table.tsx";

export function SettingsTab({ topic }: { topic: TopicState }): VNode {
  const yaml = (settings: readonly Setting[]): VNode => (
    <Section title="Topic resource">
      <CodeBlock text={topicYaml(topic, settings, currentSession().clusterName)} what="YAML" />
      <p class="muted">
        Creates this topic with <code>kubectl apply -f</code>, or next to a Cluster with <code>tidemark up -f</code>.
      </p>
    </Section>
  );
  return <SettingsTable resource={{ kind: "topic", name: topic.name }} aside={topic.isInternal ? undefined : yaml} />;
}
