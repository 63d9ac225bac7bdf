import type { VNode } from "preact";

/** The drawing of ../icon.svg, in the theme's colours. */
export function Logo(): VNode {
  return (
    <span class="logo">
      <svg viewBox="0 0 24 24" width="24" height="24" aria-hidden="true">
        <rect width="24" height="24" rx="6" />
        <path d="M5 8q1.75-2 3.5 0t3.5 0 3.5 0 3.5 0M5 12.5h14M5 17h8" />
      </svg>
      Tidemark
    </span>
  );
}
