import { elementScroll, observeElementOffset, observeElementRect, Virtualizer } from "@tanstack/virtual-core";
import type { RefObject } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";

export interface VirtualRows {
  /** Render the rows from `start` up to `end`, between two spacers. */
  readonly start: number;
  readonly end: number;
  readonly spaceBeforePx: number;
  readonly spaceAfterPx: number;
}

/** The value of `--row` in pixels, which depends on the font size and the pointing device. */
export function rowHeightPx(): number {
  const style = getComputedStyle(document.documentElement);
  return Number.parseFloat(style.getPropertyValue("--row")) * Number.parseFloat(style.fontSize);
}

/** Selects the rows in view of a scrolling element. Every row must be `--row` high. */
export function useVirtualRows(scroller: RefObject<HTMLElement | null>, count: number): VirtualRows {
  const [, setChanges] = useState(0);
  const [heightPx] = useState(rowHeightPx);
  const options = {
    count,
    overscan: 20,
    initialRect: { width: innerWidth, height: innerHeight },
    getScrollElement: () => scroller.current,
    estimateSize: () => heightPx,
    observeElementRect,
    observeElementOffset,
    scrollToFn: elementScroll,
    onChange: () => setChanges((changes) => changes + 1),
  };
  const [virtualizer] = useState(() => new Virtualizer<HTMLElement, Element>(options));
  virtualizer.setOptions(options);
  useLayoutEffect(() => virtualizer._didMount(), []);
  useLayoutEffect(() => virtualizer._willUpdate());
  const items = virtualizer.getVirtualItems();
  const [start, end] = [items[0]?.index ?? 0, (items.at(-1)?.index ?? Math.min(count, 20) - 1) + 1];
  return {
    start,
    end,
    spaceBeforePx: start * heightPx,
    spaceAfterPx: (count - end) * heightPx,
  };
}
