import { signal } from "@preact/signals";
import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { counted, exact, nameText } from "../../../api/format.ts";
import type { GroupDetail, GroupPartition, OffsetChange, ResetPreview } from "../../../api/groups.ts";
import { changeCommands, commandOn, previewSummary, resetCommands } from "../../../api/offset-reset.ts";
import { ProblemError } from "../../../api/problem.ts";
import { type PastReset, seriesStart, undoOf } from "../../../api/reset-history.ts";
import { refreshCluster } from "../../lib/cluster.ts";
import { navigate } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { call, problemOf } from "../../lib/server.ts";
import { currentSession } from "../../lib/session.ts";
import { timeText, zoneName } from "../../lib/time.ts";
import { Button } from "../../ui/button.tsx";
import { CodeBlock, EquivalentCommand } from "../../ui/code.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { SelectField, TextField } from "../../ui/fields.tsx";
import { Notice } from "../../ui/states.tsx";
import { showDone } from "../../ui/toast-store.ts";
import { CHANGE_COLUMNS, OffsetChanges, PREVIEW_COLUMNS } from "./offset-changes.tsx";
import { initialInput, ResetForm, selectionOf, targetOf } from "./reset-form.tsx";

/** The resets of each group that can be undone, oldest first. They outlast navigation, but not a page load. */
const histories = signal<ReadonlyMap<string, readonly PastReset[]>>(new Map());

const keyOf = (id: string): string => JSON.stringify([currentSession().principal, id]);

export const pastResets = (id: string): readonly PastReset[] => histories.value.get(keyOf(id)) ?? [];

export function setPastResets(id: string, resets: readonly PastReset[]): void {
  histories.value = new Map(histories.peek()).set(keyOf(id), resets);
}

function rememberReset(id: string, preview: ResetPreview, { isConfirmed }: { isConfirmed: boolean }): void {
  const [earlier, canUndo] = [pastResets(id), preview.whyNoUndo === null];
  // A first offset that cannot be removed must not prevent the undo of earlier resets.
  const changes = preview.changes.filter(({ from }) => canUndo || (from !== null && earlier.length > 0));
  if (changes.length > 0) setPastResets(id, [...earlier, { atMs: Date.now(), changes, isConfirmed }]);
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

function Preview({ preview, isSent }: { preview: ResetPreview; isSent: boolean }): VNode {
  const summary = useRef<HTMLParagraphElement | null>(null);
  // Screen readers continue at the summary.
  useLayoutEffect(() => summary.current?.focus(), [preview]);
  return (
    <>
      <p ref={summary} class="reset-summary" tabIndex={-1}>
        {previewSummary(preview.changes)}
      </p>
      <OffsetChanges label="New offsets" columns={PREVIEW_COLUMNS} rows={preview.changes} />
      <p class="muted">
        {!isSent && "Nothing has changed yet. "}Confirming commits exactly these offsets.{" "}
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
  const [isSent, setSent] = useState(false);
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
    setSent(true);
    const reason = await apply(id, changes, { isUndo: false }).catch((error: unknown) => {
      if (problemOf(error).kind === "unknown-outcome") rememberReset(id, preview, { isConfirmed: false });
      throw error;
    });
    if (reason !== null) return setStaleReason(reason);
    rememberReset(id, preview, { isConfirmed: true });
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
      {preview === null ? (
        <ResetForm input={input} onChange={setInput} />
      ) : (
        <Preview preview={preview} isSent={isSent} />
      )}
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

function resetText({ atMs, changes }: PastReset, index: number): string {
  const time = `${timeText(atMs, { hasDate: false })} ${zoneName(atMs)}`;
  return `Reset ${index + 1}: ${counted(changes.length, "partition")} at ${time}`;
}

export function UndoDialog({ group, onClose, onChanged }: DialogProps): VNode {
  const [resets] = useState(() => pastResets(group.id));
  const [first, setFirst] = useState(() => seriesStart(resets));
  const changes = undoOf(resets.slice(first), group.partitions);
  const submit = async (): Promise<void> => {
    const reason = await apply(group.id, changes, { isUndo: true });
    if (reason !== null) {
      const message = `nothing was changed: ${reason}; to restore the offsets anyway, reset them to those shown here`;
      throw new ProblemError({ kind: "invalid", message });
    }
    onClose();
    setPastResets(group.id, resets.slice(0, first));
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
      {resets.length === 1 ? (
        <p>The group gets the offsets back that it had before the reset.</p>
      ) : (
        <SelectField
          label="Restore the offsets from before"
          value={String(first)}
          options={resets.map((reset, index) => [String(index), resetText(reset, index)] as const)}
          onChange={(index) => setFirst(Number(index))}
          hint="This also undoes every later reset."
        />
      )}
      <OffsetChanges label="Restored offsets" columns={CHANGE_COLUMNS} rows={changes} />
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
    setPastResets(group.id, []);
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
