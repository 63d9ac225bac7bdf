/* Values that outlive a page load. They are kept in memory if the browser denies access to local storage. */
import { BASE_PATH } from "./paths.ts";

const fallback = new Map<string, string | null>();

/** Several consoles may share one origin under different base paths. */
export const keyOf = (name: string): string => `tidemark${BASE_PATH}${name}`;

export function stored(name: string): string | null {
  try {
    return localStorage.getItem(keyOf(name)) ?? fallback.get(name) ?? null;
  } catch {
    return fallback.get(name) ?? null;
  }
}

export function store(name: string, value: string | null): void {
  try {
    if (value === null) localStorage.removeItem(keyOf(name));
    else localStorage.setItem(keyOf(name), value);
  } catch {
    fallback.set(name, value);
  }
}
