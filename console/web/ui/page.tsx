import "./page.css";
import type { ComponentChildren, VNode } from "preact";
import { useEffect, useId } from "preact/hooks";
import { printable } from "#base/printable.ts";
import { exact, nameText } from "../../api/format.ts";
import { currentSession } from "../lib/session.ts";

export function useTitle(title: string): void {
  useEffect(() => {
    document.title = `${printable(title)} · ${currentSession().clusterName} · Tidemark`;
  }, [title]);
}

interface PageProps {
  readonly title: string;
  /** The list that the page belongs to. */
  readonly parent?: { readonly label: string; readonly href: string };
  /** Badges after the title. */
  readonly badges?: ComponentChildren;
  /** Buttons on the right. */
  readonly actions?: ComponentChildren;
  readonly children: ComponentChildren;
}

/** The heading of a page, above its parts. */
export function Page({ title, parent, badges, actions, children }: PageProps): VNode {
  useTitle(title);
  return (
    <div class="page">
      <div class="page-head row">
        {parent !== undefined && (
          <a class="page-parent" href={parent.href}>
            {parent.label}
          </a>
        )}
        <h1>{nameText(title)}</h1>
        {badges}
        {actions !== undefined && <div class="row push">{actions}</div>}
      </div>
      {children}
    </div>
  );
}

export function Section(props: { title: string; actions?: ComponentChildren; children: ComponentChildren }): VNode {
  const id = useId();
  return (
    <section class="section" aria-labelledby={id}>
      <div class="section-head row">
        <h2 id={id}>{printable(props.title)}</h2>
        {props.actions !== undefined && <div class="row push">{props.actions}</div>}
      </div>
      {props.children}
    </section>
  );
}

/** Labelled values side by side. */
export function Facts({ facts }: { facts: readonly (readonly [label: string, value: ComponentChildren])[] }): VNode {
  return (
    <dl class="facts">
      {facts.map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

interface Tab {
  readonly label: string;
  readonly href: string;
  readonly isCurrent: boolean;
  readonly count?: number | undefined;
}

/** Links to the views of one page. */
export function Tabs({ label, tabs }: { label: string; tabs: readonly Tab[] }): VNode {
  return (
    <nav class="tabs" aria-label={label}>
      {tabs.map((tab) => (
        <a key={tab.label} href={tab.href} aria-current={tab.isCurrent ? "page" : undefined}>
          {tab.label}
          {tab.count !== undefined && <span class="tab-count number">{exact(tab.count)}</span>}
        </a>
      ))}
    </nav>
  );
}
