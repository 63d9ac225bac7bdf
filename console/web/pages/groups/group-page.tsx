import {
  CircleAlert,
  CircleCheck,
  Info,
  RotateCcw,
  SkipForward,
  Trash,
  TriangleAlert,
  Undo2,
  Users,
  X,
} from "lucide-preact";
import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import { counted, exact } from "../../../api/format.ts";
import type { GroupDetail, GroupPartition } from "../../../api/groups.ts";
import { explainLag, TREND_SECONDS } from "../../../api/lag-explanation.ts";
import { missingAcl } from "../../../api/missing-acl.ts";
import type { Problem } from "../../../api/problem.ts";
import { cluster } from "../../lib/cluster.ts";
import { paths } from "../../lib/paths.ts";
import { currentSession, whyBlocked } from "../../lib/session.ts";
import { timeText, zoneName } from "../../lib/time.ts";
import { useCall } from "../../lib/use-call.ts";
import { Button } from "../../ui/button.tsx";
import { Facts, Page } from "../../ui/page.tsx";
import { Empty, Loaded, Notice, ProblemNotice } from "../../ui/states.tsx";
import { Badge, Duration, Name, Time, Unknown } from "../../ui/values.tsx";
import { DeleteDialog, pastResets, ResetDialog, setPastResets, UndoDialog } from "./group-dialogs.tsx";
import { Members, Partitions } from "./group-tables.tsx";
import { Trend, TYPE_LABELS } from "./shared.tsx";

const REFRESH_MS = 2000;
const DAY_MS = 86_400_000;
const ICONS = { good: CircleCheck, plain: Info, warning: TriangleAlert, bad: CircleAlert } as const;

type OpenDialog =
  { readonly kind: "reset"; readonly skipped: GroupPartition | null } | { readonly kind: "undo" | "delete" };

const whyNot = ({ id }: GroupDetail, operation: string, isAllowed: boolean): Problem | null =>
  whyBlocked({ operation, resource: "group", name: id }, isAllowed ? null : []);

/** Null shortly after a reset, whose jump is no trend. */
function trendOf({ id }: GroupDetail): number | null {
  if (Date.now() - (pastResets(id).at(-1)?.atMs ?? 0) < TREND_SECONDS * 1000) return null;
  return cluster.value?.groups.find((one) => one.id === id)?.lagTrend ?? null;
}

interface PartProps {
  readonly group: GroupDetail;
  readonly open: (dialog: OpenDialog) => void;
}

function Explanation({ group, open }: PartProps): VNode {
  const { tone, sentence, advice } = explainLag(group, {
    trend: trendOf(group),
    timeText: (atMs) => `${timeText(atMs, { hasDate: group.atMs - atMs > DAY_MS / 2 })} ${zoneName(atMs)}`,
  });
  const Icon = ICONS[tone];
  const partition = group.focus?.partition;
  const next = tone === "good" ? null : (partition?.next ?? null);
  const maySkip = group.cause === "stuck" || group.cause === "no-members";
  return (
    <div class={`card lag-explanation lag-${tone}`}>
      <Icon size={20} aria-hidden="true" />
      <div class="stack">
        <p class="lag-sentence">{printable(sentence)}</p>
        {advice !== null && <p class="muted">{advice}</p>}
        {group.cause === "blocked" && (
          <div class="row">
            <Button href={paths.transactions}>Show open transactions</Button>
          </div>
        )}
        {partition !== undefined && next !== null && group.cause !== "blocked" && (
          <div class="row">
            <Button href={paths.record({ ...partition, offset: next.offset })}>
              {group.cause === "stuck" ? "Show the record that it is stuck at" : "Show the oldest waiting record"}
            </Button>
            {maySkip && (
              <Button
                icon={SkipForward}
                blocked={whyNot(group, "READ", group.mayReset)}
                onClick={() => open({ kind: "reset", skipped: partition })}
              >
                Skip that record
              </Button>
            )}
          </div>
        )}
      </div>
    </div>
  );
}

function UndoNotice({ group, open }: PartProps): VNode | null {
  const resets = pastResets(group.id);
  const reset = resets.at(-1);
  if (reset === undefined) return null;
  const verb = reset.isConfirmed ? "reset" : "tried to reset";
  const actions = (
    <>
      <Button icon={Undo2} onClick={() => open({ kind: "undo" })}>
        Undo
      </Button>
      <Button kind="quiet" icon={X} label="Dismiss" onClick={() => setPastResets(group.id, [])} />
    </>
  );
  return (
    <Notice action={actions}>
      <p>
        You {verb} the offsets of {counted(reset.changes.length, "partition")} at{" "}
        <Time atMs={reset.atMs} hasDate={false} />.
        {!reset.isConfirmed && " The outcome is unknown; check the committed offsets below."}
        {resets.length > 1 && ` You can also undo ${counted(resets.length - 1, "earlier reset")}.`}
      </p>
    </Notice>
  );
}

function UnreadableNotice({ topic }: { topic: string }): VNode {
  const problem = missingAcl({ operation: "READ", resource: "topic", name: topic }, currentSession());
  return <ProblemNotice problem={{ ...problem, message: `The lag in time is incomplete. ${problem.message}` }} />;
}

function UncommittedNotice({ partitionCount, records }: GroupDetail["uncommitted"]): VNode {
  const { value, isPartial } = records;
  const omitted =
    value === null ? "their records" : `${isPartial ? "at least" : "about"} ${counted(value, "record")} there`;
  return (
    <Notice>
      <p>
        The group has no committed offset for {counted(partitionCount, "partition")} of its topics.
        {value !== 0 && ` The lag does not include ${omitted}.`}
      </p>
    </Notice>
  );
}

function Overview({ group, open }: PartProps): VNode {
  const { lagRecords, isLagPartial, lagMs, deadLetterTopic } = group;
  const atLeast = isLagPartial ? "At least " : "";
  const facts = [
    ["Lag", lagRecords === null ? <Unknown /> : atLeast + counted(lagRecords, "record")],
    ["Lag in time", lagRecords === 0 ? "None" : <Duration ms={lagMs} />],
    ["Trend", <Trend trend={trendOf(group)} lagRecords={lagRecords} />],
    ["State", group.state],
    ["Members", exact(group.memberCount)],
    ["Assignor", group.assignor === "" ? <Unknown /> : <Name text={group.assignor} />],
    ...(deadLetterTopic === null
      ? []
      : [["Dead-letter topic", <Name text={deadLetterTopic} href={paths.topic(deadLetterTopic)} />] as const]),
  ] as const;
  return (
    <>
      <Explanation group={group} open={open} />
      <UndoNotice group={group} open={open} />
      <Facts facts={facts} />
      {group.uncommitted.partitionCount > 0 && <UncommittedNotice {...group.uncommitted} />}
      {group.unreadableTopic !== null && <UnreadableNotice topic={group.unreadableTopic} />}
      {group.cause !== "not-consumers" && <Partitions group={group} />}
      <Members group={group} />
    </>
  );
}

function Actions({ group, open }: PartProps): VNode {
  return (
    <>
      <Button
        icon={RotateCcw}
        blocked={whyNot(group, "READ", group.mayReset)}
        onClick={() => open({ kind: "reset", skipped: null })}
      >
        Reset offsets
      </Button>
      <Button icon={Trash} blocked={whyNot(group, "DELETE", group.mayDelete)} onClick={() => open({ kind: "delete" })}>
        Delete
      </Button>
    </>
  );
}

export function GroupPage({ id }: { id: string }): VNode {
  const loaded = useCall("groups.describe", { id }, { refreshMs: REFRESH_MS });
  const [dialog, setDialog] = useState<OpenDialog | null>(null);
  const isGone = loaded.problem?.kind === "not-found";
  const group = isGone ? null : loaded.data;
  const handlers = { onClose: () => setDialog(null), onChanged: loaded.reload };
  return (
    <Page
      title={id}
      parent={{ label: "Groups", href: paths.groups }}
      badges={group !== null && <Badge>{TYPE_LABELS[group.type]} group</Badge>}
      actions={group !== null && <Actions group={group} open={setDialog} />}
    >
      {isGone ? (
        <Empty icon={Users} title="This group does not exist">
          <p>It may have been deleted, or its offsets may have expired.</p>
          <Button href={paths.groups}>Show all groups</Button>
        </Empty>
      ) : (
        <Loaded from={loaded}>{(data) => <Overview group={data} open={setDialog} />}</Loaded>
      )}
      {group !== null && dialog?.kind === "reset" && (
        <ResetDialog group={group} skipped={dialog.skipped} {...handlers} />
      )}
      {group !== null && dialog?.kind === "undo" && <UndoDialog group={group} {...handlers} />}
      {group !== null && dialog?.kind === "delete" && <DeleteDialog group={group} onClose={handlers.onClose} />}
    </Page>
  );
}
