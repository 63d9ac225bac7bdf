/* What a page shows in place of data, or beside it. */
import "./states.css";
import { CircleAlert, Info, Lock, type LucideIcon, TriangleAlert } from "lucide-preact";
import type { ComponentChildren, VNode } from "preact";
import { printable } from "#base/printable.ts";
import { withClusterOptions } from "#base/shell-command.ts";
import { capitalized } from "../../api/format.ts";
import type { Problem } from "../../api/problem.ts";
import { session } from "../lib/session.ts";
import { type Loadable, useCall } from "../lib/use-call.ts";
import { Button } from "./button.tsx";
import { CodeBlock } from "./code.tsx";
import { DenialAdvice } from "./denial-advice.tsx";

const ICONS = { info: Info, warning: TriangleAlert, bad: CircleAlert } as const;

interface NoticeProps {
  readonly tone?: keyof typeof ICONS;
  readonly icon?: LucideIcon;
  /** A button on the right. */
  readonly action?: ComponentChildren;
  readonly children: ComponentChildren;
}

export function Notice({ tone = "info", icon: Icon = ICONS[tone], action, children }: NoticeProps): VNode {
  return (
    <div class={`notice notice-${tone}`}>
      <Icon size={16} aria-hidden="true" />
      <div class="notice-text">{children}</div>
      {action}
    </div>
  );
}

export function ProblemNotice({ problem, onRetry }: { problem: Problem; onRetry?: () => void }): VNode {
  const isDenied = problem.kind === "denied" || problem.kind === "read-only";
  const advice = useCall("access.explainDenial", problem.acl ?? null).data;
  const retry = onRetry !== undefined && <Button onClick={onRetry}>Retry</Button>;
  const message = withClusterOptions(problem.message, session.peek()?.commandOptions ?? []);
  return (
    <div role="alert">
      <Notice tone={isDenied ? "info" : "bad"} icon={isDenied ? Lock : CircleAlert} action={retry}>
        <p>{printable(capitalized(message))}</p>
        {problem.command !== undefined && <CodeBlock text={problem.command} what="command" />}
        <DenialAdvice advice={advice} />
      </Notice>
    </div>
  );
}

/** Says why there is nothing, in `title`; `children` offer one action. */
export function Empty(props: { icon?: LucideIcon; title: string; children?: ComponentChildren }): VNode {
  const { icon: Icon, title, children } = props;
  return (
    <div class="empty">
      {Icon !== undefined && <Icon size={24} aria-hidden="true" />}
      <p class="empty-title">{printable(title)}</p>
      {children}
    </div>
  );
}

/** Grey rows, which appear after 200 ms. */
export function Loading({ rows = 5 }: { rows?: number }): VNode {
  return (
    <div class="loading" role="status">
      <span class="visually-hidden">Loading</span>
      {Array.from({ length: rows }, (_, index) => (
        <div key={index} class="loading-row" />
      ))}
    </div>
  );
}

/** Renders the result of `useCall`: its problem, its data, or that it is loading. */
export function Loaded<T>(props: {
  from: Loadable<T>;
  rows?: number;
  children: (data: T) => ComponentChildren;
}): VNode {
  const { data, problem, reload } = props.from;
  return (
    <>
      {problem !== null && <ProblemNotice problem={problem} onRetry={reload} />}
      {data === null ? problem === null && <Loading rows={props.rows ?? 5} /> : props.children(data)}
    </>
  );
}
