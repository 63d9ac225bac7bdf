/* The offsets that a reset or an undo commits: a table, or a list where the table would scroll sideways. */
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { exact } from "../../../api/format.ts";
import type { OffsetChange, PreviewedChange } from "../../../api/groups.ts";
import { placeText } from "../../../api/lag-explanation.ts";
import { Button } from "../../ui/button.tsx";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { Count, Name } from "../../ui/values.tsx";

const NARROW = "(max-width: 50rem)";
/** The rows of the list differ in height, so it is not virtual. */
const LIST_PAGE_ROWS = 200;

const offsetCell = (offset: string | null): VNode => (
  <span class={offset === null ? "muted" : "number"}>{offset ?? "None"}</span>
);

export const CHANGE_COLUMNS: readonly Column<OffsetChange>[] = [
  { label: "Partition", cell: (row) => <Name text={placeText(row)} /> },
  { label: "Offset now", cell: ({ from }) => offsetCell(from), isNumeric: true, widthRem: 8 },
  { label: "New offset", cell: ({ to }) => offsetCell(to), isNumeric: true, widthRem: 8 },
];

function effectText({ skippedRecords }: PreviewedChange): string {
  if (skippedRecords === null) return "First offset";
  return skippedRecords === 0
    ? "None"
    : `${skippedRecords > 0 ? "Skips" : "Repeats"} ${exact(Math.abs(skippedRecords))}`;
}

export const PREVIEW_COLUMNS: readonly Column<PreviewedChange>[] = [
  ...CHANGE_COLUMNS,
  { label: "Effect", cell: effectText, isNumeric: true, widthRem: 10 },
  { label: "Offsets to end", cell: (row) => <Count value={row.offsetsToEnd} />, isNumeric: true, widthRem: 8 },
];

function useIsNarrow(): boolean {
  const [query] = useState(() => matchMedia(NARROW));
  const [isNarrow, setNarrow] = useState(query.matches);
  useEffect(() => {
    const update = (): void => setNarrow(query.matches);
    update();
    query.addEventListener("change", update);
    return () => query.removeEventListener("change", update);
  }, []);
  return isNarrow;
}

export function OffsetChanges<Row extends OffsetChange>(props: {
  label: string;
  columns: readonly Column<Row>[];
  rows: readonly Row[];
}): VNode {
  const { label, columns, rows } = props;
  const [listed, setListed] = useState(LIST_PAGE_ROWS);
  if (!useIsNarrow()) return <DataTable {...props} keyOf={placeText} />;
  return (
    <div class="table-scroller offset-changes" role="group" aria-label={label} tabIndex={0}>
      {rows.slice(0, listed).map((row) => (
        <dl key={placeText(row)}>
          {columns.map((column) => (
            <div key={column.label}>
              <dt>{column.label}</dt>
              <dd>{column.cell(row)}</dd>
            </div>
          ))}
        </dl>
      ))}
      {rows.length > listed && <Button onClick={() => setListed(listed + LIST_PAGE_ROWS)}>Show more partitions</Button>}
    </div>
  );
}
