import type { VNode } from "preact";
import { printable } from "#base/printable.ts";
import type { BackupOverview } from "../../../api/backup.ts";
import type { ClusterState } from "../../../api/cluster-state.ts";
import { capitalized, counted } from "../../../api/format.ts";
import { commandFor } from "../../lib/session.ts";
import { useCall } from "../../lib/use-call.ts";
import { CodeBlock } from "../../ui/code.tsx";
import { Facts, Section } from "../../ui/page.tsx";
import { Notice, ProblemNotice } from "../../ui/states.tsx";
import { Duration, Time } from "../../ui/values.tsx";

const REFRESH_MS = 5000;

function BackupFacts({
  backup: { window, windowMs, ageMs },
}: {
  backup: NonNullable<BackupOverview["backup"]>;
}): VNode {
  return (
    <Facts
      facts={[
        // Times are shown in seconds, and the second before the restore point cannot be restored.
        ["Oldest restore point", <Time key="from" atMs={window && Math.ceil(window.fromMs / 1000) * 1000} />],
        ["Newest restore point", <Time key="to" atMs={window?.toMs ?? null} />],
        ["Window", <Duration key="window" ms={windowMs} />],
        ["Oldest change not backed up", ageMs === 0 ? "None" : <Duration key="age" ms={ageMs} />],
      ]}
    />
  );
}

const Failure = ({ text }: { text: string | null }): VNode | null =>
  text === null ? null : <Notice tone="warning">{printable(capitalized(text))}</Notice>;

/** Nothing for a cluster without backup and restore, or for a viewer who may not describe the cluster. */
export function BackupSection({ state }: { state: ClusterState }): VNode | null {
  const mayDescribe = state.operations?.includes("DESCRIBE") === true;
  const { data, problem } = useCall("backup.overview", mayDescribe ? {} : null, { refreshMs: REFRESH_MS });
  if (data === null) return null;
  const { backup, restoringTopicCount, restoreFailure, pausedTopicCount } = data;
  if (backup === null && restoringTopicCount + pausedTopicCount === 0 && restoreFailure === null) return null;
  return (
    <Section title={backup === null ? "Restore" : "Backup"}>
      <div class="card stack">
        {problem !== null && <ProblemNotice problem={problem} />}
        {backup !== null && problem === null && <BackupFacts backup={backup} />}
        <Failure text={backup?.problem ?? null} />
        <Failure text={restoreFailure} />
        {restoringTopicCount > 0 && <Notice>Restoring {counted(restoringTopicCount, "topic")}.</Notice>}
        {pausedTopicCount > 0 && (
          <Notice>
            <p>
              Retention is paused for {counted(pausedTopicCount, "restored topic")}. Check the data, then resume it:
            </p>
            <CodeBlock text={commandFor(["backup", "resume-retention"])} what="command" />
          </Notice>
        )}
      </div>
    </Section>
  );
}
