import { effect, signal } from "@preact/signals";
import { store, stored } from "./storage.ts";

export type Theme = "system" | "light" | "dark";

export const theme = signal<Theme>((["light", "dark"] as const).find((one) => one === stored("theme")) ?? "system");
/** Whether times are shown and entered in UTC, or in the browser's time zone. */
export const usesUtc = signal(stored("time-zone") === "utc");

export function applyPreferences(): void {
  effect(() => {
    document.documentElement.setAttribute("data-theme", theme.value);
    store("theme", theme.value);
    store("time-zone", usesUtc.value ? "utc" : "local");
  });
}
