import "../../ui/data-table.css";
import { ArrowUp, X } from "lucide-preact";
import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import { counted } from "../../../api/format.ts";
import type { FieldPath, RecordPosition, RecordRow } from "../../../api/records.ts";
import { setParameters, withParameters } from "../../lib/location.ts";
import { sharedZone, timeText } from "../../lib/time.ts";
import { useVirtualRows } from "../../lib/use-virtual-rows.ts";
import { Button } from "../../ui/button.tsx";
import { Badge, Time } from "../../ui/values.tsx";
import { celPath } from "./cel-text.ts";
import { FieldPreview, Marked } from "./field-preview.tsx";
import type { RecordFeed } from "./record-feed.ts";
import { TRANSACTION_NOTES } from "./transaction-notes.ts";
import { columnsParameter, positionText, type View } from "./view.ts";

export const markedText = ({ query: { filter } }: View): string | null =>
  filter?.kind === "text" ? printable(filter.source) : null;

/** With the space that follows it. */
const dateOf = (row: RecordRow | undefined): string =>
  row === undefined || row.timestampMs < 0 ? "" : (/^\S+ /.exec(timeText(row.timestampMs))?.[0] ?? "");

function Head({ columns, zone }: { columns: readonly FieldPath[]; zone: string | null }): VNode {
  const remove = (at: number): void => setParameters({ columns: columnsParameter(columns.toSpliced(at, 1)) });
  return (
    <thead>
      <tr aria-rowindex={1}>
        <th scope="col" class="records-time">
          {zone === null ? "Time" : `Time (${zone})`}
        </th>
        <th scope="col" class="numeric records-partition">
          Partition
        </th>
        <th scope="col" class="numeric records-offset">
          Offset
        </th>
        <th scope="col" class="records-key">
          Key
        </th>
        {columns.map((path, at) => {
          const name = printable(celPath(path));
          return (
            <th key={name} scope="col" class="records-column" title={name}>
              <div>
                <span>{name.replace(/^value\./, "")}</span>
                <button type="button" aria-label={`Remove the column ${name}`} onClick={() => remove(at)}>
                  <X size={12} aria-hidden="true" />
                </button>
              </div>
            </th>
          );
        })}
        <th scope="col">Value</th>
      </tr>
    </thead>
  );
}

function TransactionMark({ row: { transaction } }: { row: RecordRow }): VNode | null {
  if (transaction !== "aborted" && transaction !== "pending") return null;
  return (
    <span title={TRANSACTION_NOTES[transaction]}>
      <Badge tone={transaction === "aborted" ? "bad" : "warning"}>{transaction}</Badge>{" "}
    </span>
  );
}

function Row(props: {
  row: RecordRow;
  index: number;
  isOpen: boolean;
  marked: string | null;
  hasZone: boolean;
}): VNode {
  const { row, marked } = props;
  return (
    <tr aria-rowindex={props.index + 2} aria-current={props.isOpen || undefined} data-record={positionText(row)}>
      <td class="records-time muted">
        <span class="records-date number">{dateOf(row)}</span>
        <Time atMs={row.timestampMs < 0 ? null : row.timestampMs} hasMs hasDate={false} hasZone={props.hasZone} />
      </td>
      <td class="numeric records-partition">{row.partition}</td>
      <td class="numeric">
        <a href={withParameters({ record: positionText(row) })}>{row.offset}</a>
      </td>
      <td>
        <FieldPreview field={row.key} marked={marked} />
      </td>
      {row.cells.map((cell, at) => (
        <td key={at} class="mono">
          <bdi>{cell !== null && <Marked text={printable(cell)} marked={marked} />}</bdi>
        </td>
      ))}
      <td>
        <TransactionMark row={row} />
        <FieldPreview field={row.value} marked={marked} />
      </td>
    </tr>
  );
}

function Spacer({ heightPx }: { heightPx: number }): VNode | null {
  if (heightPx === 0) return null;
  return (
    <tr class="spacer" aria-hidden="true">
      <td style={{ height: `${heightPx}px` }} />
    </tr>
  );
}

/** The arrow keys move between rows, and an open panel follows. */
function moveFocus(event: KeyboardEvent, hasPanel: boolean): void {
  const { key, target } = event;
  if ((key !== "ArrowDown" && key !== "ArrowUp") || !(target instanceof Element)) return;
  const row = target.closest("tbody tr");
  const first = key === "ArrowDown" ? target.querySelector("[data-record]") : null;
  const next = row === null ? first : key === "ArrowDown" ? row.nextElementSibling : row.previousElementSibling;
  const link = next?.querySelector("a") ?? null;
  if (link === null) return;
  event.preventDefault();
  link.focus();
  if (hasPanel) setParameters({ record: next?.getAttribute("data-record") ?? null });
}

/** Home and End jump at once, whether or not the latest rows have been painted. */
function jumpToEdge(event: KeyboardEvent): void {
  if (event.key !== "Home" && event.key !== "End") return;
  event.preventDefault();
  const scroller = event.currentTarget as HTMLElement;
  // A focused row would be removed as it leaves the view.
  scroller.focus({ preventScroll: true });
  scroller.scrollTop = event.key === "Home" ? 0 : scroller.scrollHeight;
}

function openRow({ target }: MouseEvent): void {
  if (!(target instanceof Element) || target.closest("a") !== null || getSelection()?.isCollapsed === false) return;
  const link = target.closest("tbody tr")?.querySelector("a");
  link?.focus({ preventScroll: true });
  link?.click();
}

export function RecordList({ feed, open }: { feed: RecordFeed; open: RecordPosition | null }): VNode {
  const { rows, view } = feed;
  const scroller = useRef<HTMLDivElement | null>(null);
  const { start, end, spaceBeforePx, spaceAfterPx } = useVirtualRows(scroller, rows.length);
  const [isScrolled, setScrolled] = useState(false);
  const isPaused = isScrolled || open !== null;
  useLayoutEffect(() => feed.setPaused(isPaused), [feed, isPaused]);
  useLayoutEffect(() => () => feed.setPaused(false), [feed]);
  const wantsMore = isScrolled && end === rows.length && view.query.filter === null && feed.status === "limited";
  useEffect(() => {
    if (wantsMore) feed.continue();
  }, [wantsMore, rows.length]);
  const resume = (): void => {
    scroller.current?.scrollTo({ top: 0 });
    scroller.current?.focus();
    setParameters({ record: null });
  };
  const marked = markedText(view);
  const digits = String(rows.reduce((greatest, { offset }) => Math.max(greatest, offset), 0)).length;
  const zone = sharedZone(rows.map(({ timestampMs }) => timestampMs).filter((atMs) => atMs >= 0));
  const isOneDay = zone !== null && dateOf(rows[0]) === dateOf(rows.at(-1));
  return (
    <div class="records-list" data-version={feed.version.value}>
      {feed.live.held.length > 0 && (
        <div class="records-held">
          <Button kind="primary" icon={ArrowUp} onClick={resume}>
            {`Paused: show ${counted(feed.live.held.length, "new record")}`}
          </Button>
        </div>
      )}
      <div
        ref={scroller}
        class="table-scroller"
        role="group"
        aria-label="Records"
        tabIndex={0}
        onKeyDown={(event) => (event.key.startsWith("Arrow") ? moveFocus(event, open !== null) : jumpToEdge(event))}
        onScroll={(event) => setScrolled(event.currentTarget.scrollTop > 0)}
      >
        <table
          class={isOneDay ? "table records-one-day" : "table"}
          aria-label="Records"
          aria-rowcount={rows.length + 1}
          style={{ "--columns": view.columns.length, "--digits": digits, "--zone": Number(zone === null) }}
          onClick={openRow}
        >
          <Head columns={view.columns} zone={zone} />
          <tbody>
            <Spacer heightPx={spaceBeforePx} />
            {rows.slice(start, end).map((row, at) => {
              const isOpen = row.partition === open?.partition && row.offset === open.offset;
              return (
                <Row
                  key={positionText(row)}
                  row={row}
                  index={start + at}
                  isOpen={isOpen}
                  marked={marked}
                  hasZone={zone === null}
                />
              );
            })}
            <Spacer heightPx={spaceAfterPx} />
          </tbody>
        </table>
      </div>
    </div>
  );
}
