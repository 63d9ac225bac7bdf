import "./data-table.css";
import { ArrowDown, ArrowUp } from "lucide-preact";
import type { ComponentChildren, RefObject, VNode } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { useVirtualRows } from "../lib/use-virtual-rows.ts";

export interface Column<Row> {
  /** Unique in its table. */
  readonly label: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** Makes the column sortable. Null is sorted last. */
  readonly sortBy?: (row: Row) => number | string | null;
  /** Right-aligned, and sorted in descending order first. */
  readonly isNumeric?: boolean;
  /** Columns without a width share the rest, and get at least 12 rem each. */
  readonly widthRem?: number;
  /** For a column of buttons: only screen readers get its label. */
  readonly hidesLabel?: boolean;
}

interface Sort {
  readonly label: string;
  readonly isDescending: boolean;
}

interface DataTableProps<Row> {
  /** Names the table for screen readers; unique on its page, and different from the title of its Section. */
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row) => string | number;
  readonly initialSort?: Sort;
  /** Called when the rendered rows change, for details that are requested only for those. */
  readonly onVisibleRows?: (rows: readonly Row[]) => void;
}

const collator = new Intl.Collator("en", { numeric: true });

function sorted<Row>(rows: readonly Row[], column: Column<Row> | undefined, isDescending: boolean): readonly Row[] {
  const sortBy = column?.sortBy;
  if (sortBy === undefined) return rows;
  return rows.toSorted((first, second) => {
    const [a, b] = [sortBy(first), sortBy(second)];
    if (a === null || b === null) return Number(a === null) - Number(b === null);
    const order = typeof a === "number" && typeof b === "number" ? a - b : collator.compare(String(a), String(b));
    return isDescending ? -order : order;
  });
}

/** Sorts the rows. While the user points at a row or focuses it, changing values do not move it. */
function useOrder<Row>(
  { rows, columns, keyOf }: DataTableProps<Row>,
  { sort, scroller }: { sort: Sort | undefined; scroller: RefObject<HTMLElement | null> },
): readonly Row[] {
  const column = columns.find(({ label }) => label === sort?.label);
  const previous = useRef({ sort, rows: [] as readonly Row[] });
  return useMemo(() => {
    const isInUse = scroller.current?.querySelector("tbody:is(:hover, :focus-within)") instanceof Element;
    const isHeld = isInUse && column !== undefined && previous.current.sort === sort;
    const byKey = new Map(isHeld ? rows.map((row) => [keyOf(row), row]) : []);
    const held = isHeld ? previous.current.rows.flatMap((row) => byKey.get(keyOf(row)) ?? []) : [];
    previous.current = {
      sort,
      rows: held.length === rows.length ? held : sorted(rows, column, sort?.isDescending ?? false),
    };
    return previous.current.rows;
  }, [rows, column, sort]);
}

const FOCUSABLE = "a, button, input";

/** The arrow keys move between the first links or buttons of the rows. */
function moveFocus(event: KeyboardEvent): void {
  const { key, target } = event;
  if ((key !== "ArrowDown" && key !== "ArrowUp") || !(target instanceof Element) || target.matches("select")) return;
  const row = target.closest("tbody tr");
  const first = key === "ArrowDown" && target.matches(".table-scroller") ? target.querySelector("tbody") : null;
  const next = key === "ArrowDown" ? (row?.nextElementSibling ?? first) : row?.previousElementSibling;
  const control = next?.querySelector<HTMLElement>(FOCUSABLE) ?? null;
  if (control === null) return;
  event.preventDefault();
  control.focus();
}

/** A click on a row follows the link in its first cell. */
function openRow({ target }: MouseEvent): void {
  if (!(target instanceof Element) || target.closest(`${FOCUSABLE}, label, dialog`) !== null) return;
  if (getSelection()?.isCollapsed === false) return;
  target.closest("tbody tr")?.querySelector<HTMLElement>("td:first-child a")?.click();
}

function Header<Row>(props: { column: Column<Row>; sort: Sort | undefined; onSort: (sort: Sort) => void }): VNode {
  const { label, sortBy, isNumeric = false, widthRem, hidesLabel = false } = props.column;
  const sort = props.sort?.label === label ? props.sort : undefined;
  const Arrow = sort?.isDescending === true ? ArrowDown : ArrowUp;
  const toggle = (): void => props.onSort({ label, isDescending: sort === undefined ? isNumeric : !sort.isDescending });
  return (
    <th
      scope="col"
      class={isNumeric ? "numeric" : undefined}
      style={widthRem === undefined ? undefined : { width: `${widthRem}rem` }}
      aria-sort={sort && (sort.isDescending ? "descending" : "ascending")}
    >
      {sortBy === undefined ? (
        <span class={hidesLabel ? "visually-hidden" : undefined}>{label}</span>
      ) : (
        <button type="button" onClick={toggle}>
          {label}
          {sort !== undefined && <Arrow size={12} aria-hidden="true" />}
        </button>
      )}
    </th>
  );
}

function Spacer({ heightPx, span }: { heightPx: number; span: number }): VNode | null {
  if (heightPx === 0) return null;
  return (
    <tr class="spacer" aria-hidden="true">
      <td colSpan={span} style={{ height: `${heightPx}px` }} />
    </tr>
  );
}

/** A table of one-line rows, of which only those in view are rendered. The caller shows the empty state. */
export function DataTable<Row>(props: DataTableProps<Row>): VNode {
  const { label, columns, keyOf, onVisibleRows } = props;
  const [sort, setSort] = useState(props.initialSort);
  const scroller = useRef<HTMLDivElement | null>(null);
  const rows = useOrder(props, { sort, scroller });
  const { start, end, spaceBeforePx, spaceAfterPx } = useVirtualRows(scroller, rows.length);
  const visible = rows.slice(start, end);
  useEffect(() => onVisibleRows?.(visible), [JSON.stringify(visible.map(keyOf))]);
  const widthRem = columns.reduce((sum, column) => sum + (column.widthRem ?? 12), 0);
  return (
    <div ref={scroller} class="table-scroller" role="group" aria-label={label} tabIndex={0} onKeyDown={moveFocus}>
      <table
        class="table"
        aria-label={label}
        aria-rowcount={rows.length + 1}
        style={{ minWidth: `${widthRem}rem` }}
        onClick={openRow}
      >
        <thead>
          <tr aria-rowindex={1}>
            {columns.map((column) => (
              <Header key={column.label} column={column} sort={sort} onSort={setSort} />
            ))}
          </tr>
        </thead>
        <tbody>
          <Spacer heightPx={spaceBeforePx} span={columns.length} />
          {visible.map((row, index) => (
            <tr key={keyOf(row)} aria-rowindex={start + index + 2}>
              {columns.map((column) => (
                <td key={column.label} class={column.isNumeric === true ? "numeric" : undefined}>
                  {column.cell(row)}
                </td>
              ))}
            </tr>
          ))}
          <Spacer heightPx={spaceAfterPx} span={columns.length} />
        </tbody>
      </table>
    </div>
  );
}
