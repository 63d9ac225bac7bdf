/* What surrounds every page. */
import { useComputed } from "@preact/signals";
import { Check, Unplug, X } from "lucide-preact";
import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import { capitalized } from "../../api/format.ts";
import { cluster, connection, followCluster } from "../lib/cluster.ts";
import { pathname } from "../lib/location.ts";
import { segmentsOf } from "../lib/paths.ts";
import { Button } from "../ui/button.tsx";
import { Notice, ProblemNotice } from "../ui/states.tsx";
import { toast } from "../ui/toast-store.ts";
import { Ago } from "../ui/values.tsx";
import { CurrentPage } from "./current-page.tsx";
import { Logo } from "./logo.tsx";
import { NameSearch } from "./name-search.tsx";
import { sections } from "./sections.ts";
import { TopBar, UserMenu } from "./top-bar.tsx";

const TOAST_MS = 5000;

function Toast(): VNode {
  const shown = toast.value;
  const dismiss = (): void => void (toast.value = null);
  useEffect(() => {
    if (shown === null || "problem" in shown) return undefined;
    const timer = setTimeout(dismiss, TOAST_MS);
    return () => clearTimeout(timer);
  }, [shown]);
  // The popover that was shown last is above everything, also above an open dialog.
  const popover = useRef<HTMLDivElement | null>(null);
  useLayoutEffect(() => {
    popover.current?.hidePopover();
    popover.current?.showPopover();
  }, [shown]);
  return (
    <div role="status">
      {shown !== null && (
        <div ref={popover} class="toast" popover="manual">
          {"problem" in shown ? (
            <ProblemNotice problem={shown.problem} />
          ) : (
            <Notice icon={Check}>{printable(shown.text)}</Notice>
          )}
          <Button kind="quiet" icon={X} label="Dismiss" onClick={dismiss} />
        </div>
      )}
    </div>
  );
}

function StaleNotice(): VNode | null {
  const state = cluster.value;
  const reason = connection.value === "disconnected" ? "the console's server does not respond" : state?.failure;
  if (reason === null || reason === undefined) return null;
  return (
    <div class="stale-notice">
      <Notice tone="warning" icon={Unplug}>
        <span role="alert">{printable(capitalized(reason)).replace(/(?<![.?])$/, ".")} Reconnecting.</span>{" "}
        {state !== null && state.brokers.length > 0 && (
          <>
            This data was current <Ago atMs={state.updatedAtMs} />.
          </>
        )}
      </Notice>
    </div>
  );
}

function Navigation({ section, onLeave }: { section: string | undefined; onLeave: () => void }): VNode {
  return (
    <nav class="rail" aria-label="Console">
      <Logo />
      {sections().map(({ label, href, icon: Icon, segments }) => (
        <a key={label} href={href} onClick={onLeave} aria-current={segments.includes(section) ? "page" : undefined}>
          <Icon size={16} aria-hidden="true" />
          {label}
        </a>
      ))}
      <UserMenu />
    </nav>
  );
}

function useShortcuts({ onSearch, onEscape }: { onSearch: () => void; onEscape: () => void }): void {
  useEffect(() => {
    const press = (event: KeyboardEvent): void => {
      if (document.querySelector("dialog[open]") !== null) return;
      const isTyping = event.target instanceof Element && event.target.matches("input, textarea, select");
      if (event.key === "Escape") onEscape();
      if (event.key === "k" && (event.ctrlKey || event.metaKey)) onSearch();
      else if (event.key === "/" && !isTyping) {
        const filter = document.querySelector<HTMLElement>("[data-filter]");
        if (filter === null) onSearch();
        else filter.focus();
      } else return;
      event.preventDefault();
    };
    addEventListener("keydown", press);
    return () => removeEventListener("keydown", press);
  }, []);
}

export function Shell(): VNode {
  const [isSearching, setSearching] = useState(false);
  const [isMenuOpen, setMenuOpen] = useState(false);
  const main = useRef<HTMLElement | null>(null);
  const path = pathname.value;
  const [section, name] = segmentsOf(path) ?? [""];
  const page = JSON.stringify([section, name]);
  const firstPage = useRef<string | null>(page);
  const isStale = useComputed(() => connection.value === "disconnected" || (cluster.value?.failure ?? null) !== null);
  useLayoutEffect(() => {
    const stop = followCluster();
    return () => {
      stop();
      toast.value = null;
    };
  }, []);
  useShortcuts({
    onSearch: () => setSearching(true),
    onEscape: () => {
      setMenuOpen(false);
      toast.value = null;
    },
  });
  useEffect(() => {
    if (firstPage.current === page) return;
    firstPage.current = null;
    if ("problem" in (toast.peek() ?? {})) toast.value = null;
    scrollTo(0, 0);
    // As after a page load, the keyboard and screen readers continue at the top of the new page.
    if (main.current?.contains(document.activeElement) === false) main.current.focus({ preventScroll: true });
  }, [page]);
  return (
    <div class="shell" data-menu-open={isMenuOpen} data-stale={isStale.value}>
      <TopBar isMenuOpen={isMenuOpen} onMenu={() => setMenuOpen(!isMenuOpen)} onSearch={() => setSearching(true)} />
      <Navigation section={section} onLeave={() => setMenuOpen(false)} />
      <main ref={main} tabIndex={-1}>
        <StaleNotice />
        <CurrentPage key={page} pathname={path} />
        <Toast />
      </main>
      {isSearching && <NameSearch onClose={() => setSearching(false)} />}
    </div>
  );
}
