/*
 * Keeps the input that opened a dialog, or one of its steps, from also confirming it. The guard uses no delay: the
 * browser counts the clicks of a double click, and marks the repeats of a held key.
 */

/** A pointer moves a little between two clicks. */
const POINTER_MARGIN_PX = 8;

/** The user's latest input, if repeating it could confirm something. */
let latest: { readonly x: number; readonly y: number } | "Enter" | null = null;
/** Whether a dialog has opened, closed or changed its step since that input. */
let hasStepped = false;

export function markStep(): void {
  hasStepped = true;
}

function accept(input: typeof latest): void {
  latest = input;
  hasStepped = false;
}

function ignore(event: Event): void {
  event.preventDefault();
  event.stopImmediatePropagation();
}

/** A click by a key or a script has the count 0. */
function onClick(event: MouseEvent): void {
  const { detail: clickCount, clientX: x, clientY: y } = event;
  if (clickCount > 1 && hasStepped) ignore(event);
  else if (clickCount > 0) accept({ x, y });
}

function onKeyDown(event: KeyboardEvent): void {
  const { key, repeat: isHeld, target } = event;
  if (key !== "Enter") return accept(null);
  const isUnwanted = isHeld
    ? hasStepped || !(target instanceof HTMLTextAreaElement)
    : hasStepped && latest === "Enter" && target instanceof Element && target.matches("dialog form input");
  if (isUnwanted) ignore(event);
  else accept("Enter");
}

export function startInputGuard(): void {
  addEventListener("click", onClick, { capture: true });
  addEventListener("keydown", onKeyDown, { capture: true });
  addEventListener("input", () => accept(null), { capture: true });
}

/** How far `element` has to move down so that it is not under the pointer of the latest click. */
export function clearancePx(element: Element): number {
  if (latest === null || latest === "Enter") return 0;
  const { left, right, top, bottom } = element.getBoundingClientRect();
  const isNear = (at: number, [from, to]: readonly [number, number]): boolean =>
    at > from - POINTER_MARGIN_PX && at < to + POINTER_MARGIN_PX;
  return isNear(latest.x, [left, right]) && isNear(latest.y, [top, bottom]) ? latest.y + POINTER_MARGIN_PX - top : 0;
}
