/* Dialogs and the side panel. Each is open for as long as it is rendered. */
import "./dialog.css";
import { X } from "lucide-preact";
import type { ComponentChildren, RefObject, VNode } from "preact";
import { useEffect, useId, useLayoutEffect, useRef } from "preact/hooks";
import { printable } from "#base/printable.ts";
import { Button } from "./button.tsx";
import { EquivalentCommand } from "./code.tsx";
import { clearancePx, markStep } from "./input-guard.ts";
import { useSubmission } from "./submission.tsx";

interface DialogProps {
  readonly title: string;
  readonly onClose: () => void;
  readonly isWide?: boolean;
  readonly children: ComponentChildren;
}

/** Returns the focus to where it was when the component appeared, unless the user has moved it elsewhere. */
function useFocusReturn(container: RefObject<HTMLElement | null>): void {
  useLayoutEffect(() => {
    const [opener, element] = [document.activeElement, container.current];
    return () => {
      const { activeElement, body } = document;
      const hadFocus = activeElement === body || element?.contains(activeElement) === true;
      // A modal dialog keeps the rest of the page inert until it has been removed.
      if (hadFocus && opener instanceof HTMLElement) queueMicrotask(() => opener.focus());
    };
  }, []);
}

/** Opens the `dialog` element that gets the returned ref, and focuses its first field. */
export function useModal(): RefObject<HTMLDialogElement | null> {
  const dialog = useRef<HTMLDialogElement | null>(null);
  useFocusReturn(dialog);
  useLayoutEffect(() => {
    dialog.current?.showModal();
    dialog.current?.querySelector<HTMLElement>("input:not([type=radio]), input:checked, select, textarea")?.focus();
    markStep();
    return markStep;
  }, []);
  return dialog;
}

function Heading({ id, title, onClose }: { id: string; title: string; onClose: () => void }): VNode {
  return (
    <div class="dialog-head">
      <h2 id={id}>{printable(title)}</h2>
      <Button kind="quiet" icon={X} label="Close" onClick={onClose} />
    </div>
  );
}

/** Put its buttons into a `<div class="dialog-actions">`. */
export function Dialog(props: DialogProps & { readonly isBusy?: boolean }): VNode {
  const { title, isWide = false, isBusy = false, children } = props;
  const [dialog, id] = [useModal(), useId()];
  // A dialog stays open while its request runs, because the result would otherwise be lost.
  const onClose = (): void => (isBusy ? dialog.current?.showModal() : props.onClose());
  return (
    <dialog ref={dialog} class={isWide ? "dialog dialog-wide" : "dialog"} aria-labelledby={id} onClose={onClose}>
      <Heading id={id} title={title} onClose={onClose} />
      <div class="stack">{children}</div>
    </dialog>
  );
}

interface FormDialogProps extends DialogProps {
  readonly submitLabel: string;
  /** A failure is shown in the dialog, which keeps its input. On success, call `onClose` or show the next step. */
  readonly onSubmit: () => Promise<unknown>;
  /** The equivalent command; null while the input is incomplete. */
  readonly command: string | null;
  readonly isDestructive?: boolean;
  readonly canSubmit?: boolean;
  /** A button on the left, such as Back. */
  readonly extraAction?: ComponentChildren;
}

/** Keeps the submit button of each new step away from the pointer and the focus that have opened the step. */
function useStep(actions: RefObject<HTMLElement | null>, step: string): void {
  useLayoutEffect(() => {
    const row = actions.current!;
    const button = row.querySelector("[type=submit]")!;
    markStep();
    if (document.activeElement === button) row.focus();
    row.style.paddingTop = "";
    row.style.paddingTop = `${clearancePx(button)}px`;
  }, [step]);
}

/** A change of the title, the submit label or `isDestructive` starts a new step. */
export function FormDialog(props: FormDialogProps): VNode {
  const { submitLabel, command, isDestructive = false, onClose } = props;
  const submission = useSubmission(props.onSubmit);
  const { isWaiting: isBusy, problem, notice } = submission;
  const canSubmit = (props.canSubmit ?? true) && !submission.isBlocked;
  const actions = useRef<HTMLDivElement | null>(null);
  useStep(actions, JSON.stringify([props.title, submitLabel, isDestructive]));
  useEffect(() => {
    if (problem !== null) actions.current?.scrollIntoView({ block: "nearest" });
  }, [problem]);
  const submit = (event: Event): void => {
    event.preventDefault();
    if (canSubmit) submission.submit();
  };
  return (
    <Dialog title={props.title} onClose={onClose} isWide={props.isWide ?? false} isBusy={isBusy}>
      <form class="stack" onSubmit={submit} aria-busy={isBusy}>
        {props.children}
        {command !== null && <EquivalentCommand command={command} />}
        {notice}
        <div ref={actions} class="dialog-actions" tabIndex={-1}>
          <div class="dialog-extra">{props.extraAction}</div>
          <Button onClick={onClose} isDisabled={isBusy}>
            Cancel
          </Button>
          <Button type="submit" kind={isDestructive ? "danger" : "primary"} isDisabled={!canSubmit}>
            {submitLabel}
          </Button>
        </div>
      </form>
    </Dialog>
  );
}

/** Details on the right of the page, which stays usable. On a narrow screen it covers the page. Escape closes it. */
export function SidePanel({ title, onClose, children }: Omit<DialogProps, "isWide">): VNode {
  const [panel, id] = [useRef<HTMLElement | null>(null), useId()];
  useFocusReturn(panel);
  useLayoutEffect(() => panel.current?.focus(), []);
  useEffect(() => {
    const closeOnEscape = ({ key }: KeyboardEvent): void => {
      if (key === "Escape" && document.querySelector("dialog[open]") === null) onClose();
    };
    addEventListener("keydown", closeOnEscape);
    return () => removeEventListener("keydown", closeOnEscape);
  }, [onClose]);
  return (
    <section ref={panel} class="side-panel" aria-labelledby={id} tabIndex={-1}>
      <Heading id={id} title={title} onClose={onClose} />
      <div class="stack">{children}</div>
    </section>
  );
}
