import "./button.css";
import type { LucideIcon } from "lucide-preact";
import type { ComponentChildren, VNode } from "preact";
import { capitalized } from "../../api/format.ts";
import type { Problem } from "../../api/problem.ts";
import { showProblem } from "./toast-store.ts";

interface ButtonProps {
  /** Omit for a button that has only an icon, and give it a `label`. */
  readonly children?: ComponentChildren;
  readonly label?: string;
  readonly icon?: LucideIcon;
  readonly kind?: "plain" | "primary" | "danger" | "quiet";
  readonly type?: "button" | "submit";
  /** Makes the button a link. */
  readonly href?: string;
  readonly onClick?: () => void;
  /** For a toggle button. */
  readonly isPressed?: boolean;
  readonly isDisabled?: boolean;
  /** From `whyBlocked`. The button looks disabled but keeps its focus, and a click shows the reason. */
  readonly blocked?: Problem | null;
}

export function Button(props: ButtonProps): VNode {
  const { children, label, icon: Icon, kind = "plain", href, onClick, isDisabled = false, blocked = null } = props;
  const shared = {
    class: `button button-${kind}${children === undefined ? " button-icon" : ""}`,
    "aria-label": label,
    title: blocked === null ? label : capitalized(blocked.message),
  };
  const content = (
    <>
      {Icon !== undefined && <Icon size={16} aria-hidden="true" />}
      {children}
    </>
  );
  const isInactive = isDisabled || blocked !== null;
  if (href !== undefined && !isInactive) {
    return (
      <a {...shared} href={href}>
        {content}
      </a>
    );
  }
  const click = (event: Event): void => {
    if (isInactive) event.preventDefault();
    if (blocked !== null) showProblem(blocked);
    else if (!isDisabled) onClick?.();
  };
  return (
    <button
      {...shared}
      type={props.type ?? "button"}
      aria-pressed={props.isPressed}
      aria-disabled={isInactive || undefined}
      onClick={click}
    >
      {content}
    </button>
  );
}
