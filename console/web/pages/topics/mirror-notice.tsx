import type { VNode } from "preact";
import { shellCommand } from "#base/shell-command.ts";
import { type MirrorProgress, unknownLagCause } from "#contract/mirror-progress.ts";
import { currentSession } from "../../lib/session.ts";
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
  const command = shellCommand(["mirror", "promote", topic, "--force", ...currentSession().commandOptions]);
  return (
    <Notice tone="bad">
      <p>Mirroring has failed: {mirror.failure.message}</p>
      <p>To keep the copied records and make the topic writable:</p>
      <CodeBlock text={command} what="command" />
    </Notice>
  );
}
