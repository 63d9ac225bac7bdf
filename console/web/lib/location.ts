/* Navigation without page loads. Plain links work: a click on a link to a console page is intercepted. */
import { computed, type ReadonlySignal, signal } from "@preact/signals";
import { BASE_PATH } from "./paths.ts";

const current = signal(new URL(location.href));

export const pathname: ReadonlySignal<string> = computed(() => current.value.pathname);

export function navigate(to: string, { replaces = false } = {}): void {
  const url = new URL(to, location.href);
  if (replaces || url.href === location.href) history.replaceState(null, "", url);
  else history.pushState(null, "", url);
  current.value = url;
}

/** A query parameter. A component that reads one is rendered again when the address changes. */
export const parameter = (name: string): string | null => current.value.searchParams.get(name);

/** The current address with other query parameters. Null and "" remove a parameter. */
export function withParameters(changes: Readonly<Record<string, string | null>>): string {
  const url = new URL(location.href);
  for (const [name, value] of Object.entries(changes)) {
    if (value === null || value === "") url.searchParams.delete(name);
    else url.searchParams.set(name, value);
  }
  return url.pathname + url.search;
}

/** @param options.isStep  Adds a history entry, so that Back undoes the change. */
export function setParameters(changes: Readonly<Record<string, string | null>>, { isStep = false } = {}): void {
  navigate(withParameters(changes), { replaces: !isStep });
}

function followLink(event: MouseEvent): void {
  const link = event.target instanceof Element ? event.target.closest("a") : null;
  const isPlainClick = event.button === 0 && !(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey);
  if (link === null || !isPlainClick || event.defaultPrevented) return;
  if (link.target !== "" || link.hasAttribute("download") || link.hash !== "") return;
  if (!link.href.startsWith(location.origin + BASE_PATH)) return;
  event.preventDefault();
  navigate(link.href);
}

export function startNavigation(): void {
  addEventListener("click", followLink);
  addEventListener("popstate", () => {
    current.value = new URL(location.href);
  });
}
