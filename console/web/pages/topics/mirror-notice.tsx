import type { VNode } from "preact";
import { printable } from "#base/printable.ts";
import { withClusterOptions } from "#base/shell-command.ts";
import { type MirrorProgress, unknownLagCause } from "#contract/mirror-progress.ts";
import { affectedTopic, issueId, issueKey, REPORT_CAVEATS } from "#contract/mirror-report.ts";
import { counted } from "../../../api/format.ts";
import { cluster } from "../../lib/cluster.ts";
import { commandFor, currentSession } from "../../lib/session.ts";
import { CodeBlock } from "../../ui/code.tsx";
import { Notice } from "../../ui/states.tsx";
import { Badge, Count, Duration, Name } from "../../ui/values.tsx";

export function MirrorBadge({ mirror }: { mirror: MirrorProgress }): VNode {
  if (mirror.failure !== null) return <Badge tone="bad">Mirror failed</Badge>;
  if (mirror.silentSeconds !== null) return <Badge tone="warning">Mirror stalled</Badge>;
  return (
    <Badge tone="accent">{mirror.state === "draining" || mirror.state === "closing" ? "Promoting" : "Mirrored"}</Badge>
  );
}

export const mirrorFacts = ({
  sourceClusterId,
  lagRecords,
  lagSeconds,
}: MirrorProgress): (readonly [string, VNode])[] => [
  ["Source cluster", <Name key="source" text={sourceClusterId} />],
  ["Mirror lag (records)", <Count key="records" value={lagRecords} />],
  ["Mirror lag (time)", <Duration key="time" ms={lagSeconds === null ? null : lagSeconds * 1000} />],
];

/** Says why the topic is not being copied, or why its lag is unknown. */
export function MirrorNotice({ topic, mirror }: { topic: string; mirror: MirrorProgress }): VNode | null {
  const cause = unknownLagCause(mirror);
  if (cause !== null) return <Notice tone="warning">The mirror's lag is unknown: {cause}.</Notice>;
  if (mirror.failure === null) return null;
  const command = commandFor(["mirror", "promote", "--force"], [topic]);
  return (
    <Notice tone="bad">
      <p>Mirroring has failed: {mirror.failure.message}</p>
      <p>To keep the copied records and make the topic writable:</p>
      <CodeBlock text={command} what="command" />
    </Notice>
  );
}

const LISTED_MAX = 5;

/** Lists what the mirror does not copy: for one topic, or for the cluster. */
export function MirrorIssues({ topic }: { topic?: string }): VNode | null {
  const report = cluster.value?.mirrorReport ?? null;
  if (report === null) return null;
  const issues = report.issues.filter((issue) => topic === undefined || affectedTopic(issue) === topic);
  const count = issues.length + (topic === undefined ? report.omittedCount : 0);
  const caveat = REPORT_CAVEATS[report.state];
  if (count === 0 && (caveat === null || topic !== undefined)) return null;
  const listed = issues.slice(0, LISTED_MAX);
  const age = report.ageMs !== null && (
    <>
      {" "}
      as of <Duration ms={report.ageMs} /> ago
    </>
  );
  return (
    <Notice tone="warning">
      {count > 0 && (
        <p>
          The mirror has {counted(count, "issue")}
          {age}:
        </p>
      )}
      {listed.map((issue) => (
        <p key={issueKey(issue)}>
          <strong>{printable(issueId(issue))}</strong> ({printable(issue.reason)}):{" "}
          {printable(withClusterOptions(issue.message, currentSession().commandOptions))}
        </p>
      ))}
      {caveat !== null && <p>The mirror may have unreported issues: {caveat}.</p>}
      {count > listed.length && <CodeBlock text={commandFor(["mirror", "status"])} what="command" />}
    </Notice>
  );
}
