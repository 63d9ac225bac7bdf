import { signal } from "@preact/signals";
import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { counted, exact, nameText } from "../../../api/format.ts";
import type { GroupDetail, GroupPartition, OffsetChange, PreviewedChange, ResetPreview } from "../../../api/groups.ts";
import { placeText } from "../../../api/lag-explanation.ts";
import { changeCommands, commandOn, previewSummary, resetCommands, reversed } from "../../../api/offset-reset.ts";
import { ProblemError } from "../../../api/problem.ts";
import { refreshCluster } from "../../lib/cluster.ts";
import { navigate } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { call } from "../../lib/server.ts";
import { currentSession } from "../../lib/session.ts";
import { Button } from "../../ui/button.tsx";
import { CodeBlock, EquivalentCommand } from "../../ui/code.tsx";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { TextField } from "../../ui/fields.tsx";
import { Notice } from "../../ui/states.tsx";
import { showDone } from "../../ui/toast-store.ts";
import { Count, Name } from "../../ui/values.tsx";
import { initialInput, ResetForm, selectionOf, targetOf } from "./reset-form.tsx";

export interface AppliedReset {
  readonly atMs: number;
  readonly changes: readonly OffsetChange[];
}

/** The latest reset of each group that can be undone. It outlasts navigation, but not a page load. */
const resets = signal<ReadonlyMap<string, AppliedReset | null>>(new Map());

const keyOf = (id: string): string => JSON.stringify([currentSession().principal, id]);

export const latestReset = (id: string): AppliedReset | null => resets.value.get(keyOf(id)) ?? null;

export function rememberReset(id: string, reset: AppliedReset | null): void {
  resets.value = new Map(resets.peek()).set(keyOf(id), reset);
}

interface DialogProps {
  readonly group: GroupDetail;
  readonly onClose: () => void;
  /** The group's offsets have changed. */
  readonly onChanged: () => void;
}

/** More lines would push the dialog's buttons out of view. */
const UNFOLDED_LINES_MAX = 4;

function Commands({ lines }: { lines: readonly string[] }): VNode {
  if (lines.length <= UNFOLDED_LINES_MAX) return <EquivalentCommand command={lines.join("\n")} />;
  return (
    <details class="reset-commands">
      <summary>{exact(lines.length)} equivalent commands</summary>
      <CodeBlock text={lines.join("\n")} what="commands" />
    </details>
  );
}

const commandTarget = ({ id, type }: GroupDetail) => ({ ...currentSession(), id, type });

function ActiveNotice({ group: { memberCount }, change }: { group: GroupDetail; change: string }): VNode | null {
  if (memberCount === 0) return null;
  return (
    <Notice tone="warning">
      <p>
        The group has {counted(memberCount, "active member")}. Stop its consumers first: {change} only while it has no
        members.
      </p>
      <p>This dialog notices when they have left. A killed consumer leaves after its session timeout.</p>
    </Notice>
  );
}

const offsetCell = (offset: string | null): VNode => (
  <span class={offset === null ? "muted" : "number"}>{offset ?? "None"}</span>
);

const CHANGE_COLUMNS: readonly Column<OffsetChange>[] = [
  { label: "Partition", cell: (row) => <Name text={placeText(row)} /> },
  { label: "Offset now", cell: ({ from }) => offsetCell(from), isNumeric: true, widthRem: 8 },
  { label: "New offset", cell: ({ to }) => offsetCell(to), isNumeric: true, widthRem: 8 },
];

function effectText({ skippedRecords }: PreviewedChange): string {
  if (skippedRecords === null) return "First offset";
  return skippedRecords === 0
    ? "None"
    : `${skippedRecords > 0 ? "Skips" : "Repeats"} ${exact(Math.abs(skippedRecords))}`;
}

const PREVIEW_COLUMNS: readonly Column<PreviewedChange>[] = [
  ...CHANGE_COLUMNS,
  { label: "Effect", cell: effectText, isNumeric: true, widthRem: 10 },
  { label: "New lag", cell: ({ lagRecords }) => <Count value={lagRecords} />, isNumeric: true, widthRem: 6 },
];

function Preview({ preview }: { preview: ResetPreview }): VNode {
  const summary = useRef<HTMLParagraphElement | null>(null);
  // Takes the focus from the submit button, so that a second Enter does not confirm an unread preview.
  useLayoutEffect(() => summary.current?.focus(), [preview]);
  return (
    <>
      <p ref={summary} class="reset-summary" tabIndex={-1}>
        {previewSummary(preview.changes)}
      </p>
      <DataTable label="New offsets" columns={PREVIEW_COLUMNS} rows={preview.changes} keyOf={placeText} />
      <p class="muted">
        Nothing has changed yet. Confirming commits exactly these offsets.{" "}
        {preview.whyNoUndo === null
          ? "You can undo that until the group commits again."
          : `That cannot be undone: ${preview.whyNoUndo}.`}
      </p>
    </>
  );
}

/** Returns why the changes are stale, or null if they were applied. */
async function apply(id: string, changes: readonly OffsetChange[], { isUndo }: { isUndo: boolean }) {
  const outcome = await call("groups.reset", { id, changes, isUndo });
  if (outcome.kind === "active") {
    const message = `nothing was changed: the group has ${counted(outcome.memberCount, "active member")}`;
    throw new ProblemError({ kind: "invalid", message: `${message}; stop its consumers first` });
  }
  if (outcome.kind === "stale") return outcome.reason;
  void refreshCluster();
  return null;
}

export function ResetDialog(props: DialogProps & { readonly skipped: GroupPartition | null }): VNode {
  const { group, onClose } = props;
  const { id } = group;
  const [input, setInput] = useState(() => initialInput(group, props.skipped));
  const [preview, setPreview] = useState<ResetPreview | null>(null);
  const [staleReason, setStaleReason] = useState<string | null>(null);
  const [target, topics] = [targetOf(input), selectionOf(input)];
  const request = target === null || topics === null ? null : { id, target, topics };
  const show = (next: ResetPreview | null): void => {
    setPreview(next);
    setStaleReason(null);
  };
  const isConfirming = preview !== null && staleReason === null;
  const submit = async (): Promise<void> => {
    if (!isConfirming) return show(await call("groups.previewReset", request!));
    const changes = preview.changes.map(({ topic, partition, from, to }) => ({ topic, partition, from, to }));
    const reason = await apply(id, changes, { isUndo: false });
    if (reason !== null) return setStaleReason(reason);
    rememberReset(id, preview.whyNoUndo === null ? { atMs: Date.now(), changes } : null);
    showDone(`Reset the offsets of ${counted(changes.length, "partition")}`);
    props.onChanged();
    onClose();
  };
  return (
    <FormDialog
      title={`Reset ${nameText(id)}: ${preview === null ? "choose the offsets" : "check and confirm"}`}
      submitLabel={isConfirming ? "Confirm reset" : preview === null ? "Preview" : "Preview again"}
      onSubmit={submit}
      onClose={onClose}
      command={null}
      canSubmit={request !== null && !(isConfirming && group.memberCount > 0)}
      isDestructive={isConfirming}
      isWide
      extraAction={preview !== null && <Button onClick={() => show(null)}>Back</Button>}
    >
      <ActiveNotice group={group} change="Kafka accepts new offsets" />
      {preview === null ? <ResetForm input={input} onChange={setInput} /> : <Preview preview={preview} />}
      {request !== null && <Commands lines={resetCommands(commandTarget(group), request.topics, request.target)} />}
      {staleReason !== null && (
        <div role="alert">
          <Notice tone="warning">
            <p>Nothing was changed, because the preview is out of date: {staleReason}.</p>
          </Notice>
        </div>
      )}
    </FormDialog>
  );
}

export function UndoDialog({
  group,
  reset,
  onClose,
  onChanged,
}: DialogProps & { readonly reset: AppliedReset }): VNode {
  const changes = reversed(reset.changes);
  const submit = async (): Promise<void> => {
    const reason = await apply(group.id, changes, { isUndo: true });
    if (reason !== null) {
      const message = `nothing was changed: ${reason}; to restore the offsets anyway, reset them to those shown here`;
      throw new ProblemError({ kind: "invalid", message });
    }
    onClose();
    rememberReset(group.id, null);
    showDone("Restored the previous offsets");
    onChanged();
  };
  return (
    <FormDialog
      title={`Undo the reset of ${nameText(group.id)}`}
      submitLabel="Restore offsets"
      onSubmit={submit}
      onClose={onClose}
      command={null}
      canSubmit={group.memberCount === 0}
      isWide
    >
      <ActiveNotice group={group} change="Kafka accepts new offsets" />
      <p>The group gets the offsets back that it had before the reset.</p>
      <DataTable label="Restored offsets" columns={CHANGE_COLUMNS} rows={changes} keyOf={placeText} />
      <Commands lines={changeCommands(commandTarget(group), changes)} />
    </FormDialog>
  );
}

export function DeleteDialog({ group, onClose }: Omit<DialogProps, "onChanged">): VNode {
  const [typed, setTyped] = useState("");
  // An id that cannot be typed is confirmed with a word.
  const isTypable = /^[!-~]([ -~]{0,98}[!-~])?$/.test(group.id);
  const expected = isTypable ? group.id : "delete";
  const submit = async (): Promise<void> => {
    await call("groups.delete", { id: group.id });
    rememberReset(group.id, null);
    void refreshCluster();
    showDone(`Deleted group ${nameText(group.id)}`);
    navigate(paths.groups, { replaces: true });
  };
  return (
    <FormDialog
      title={`Delete group ${nameText(group.id)}`}
      submitLabel="Delete group"
      onSubmit={submit}
      onClose={onClose}
      command={commandOn(["groups", "delete"], commandTarget(group))}
      canSubmit={typed === expected && group.memberCount === 0}
      isDestructive
    >
      <ActiveNotice group={group} change="Kafka deletes a group" />
      <p>
        This deletes the group with all its committed offsets, and cannot be undone. Consumers that use its id again
        start where their <code>auto.offset.reset</code> says. No record is deleted.
      </p>
      <TextField label={`Type ${expected} to confirm`} value={typed} onChange={setTyped} />
    </FormDialog>
  );
}
