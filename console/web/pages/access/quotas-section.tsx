import { Pencil, Plus, Trash } from "lucide-preact";
import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import { quotaEntityKey, type QuotaKey, type QuotaRow } from "#contract/quotas.ts";
import { bytesText, capitalized, exact } from "../../../api/format.ts";
import { quotaAppliesTo, userOf } from "../../../api/principals.ts";
import { entityText } from "../../../api/quota-form.ts";
import type { Loadable } from "../../lib/use-call.ts";
import { Button } from "../../ui/button.tsx";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { Section } from "../../ui/page.tsx";
import { Loaded } from "../../ui/states.tsx";
import { Name } from "../../ui/values.tsx";
import { NoRows, type SectionProps } from "./parts.tsx";
import { QuotaDialog, RemoveQuotasDialog } from "./quota-dialogs.tsx";
import { QUOTA_LABELS } from "./quota-labels.ts";

type Edit = { readonly kind: "add" } | { readonly kind: "edit" | "remove"; readonly quota: QuotaRow };

function valueText(key: QuotaKey, value: number): string {
  if (key === "request_percentage") return `${exact(value)} %`;
  return `${key.endsWith("_byte_rate") ? bytesText(value) : exact(value)}/s`;
}

const ENTITY: Column<QuotaRow> = {
  label: "Applies to",
  sortBy: ({ entity }) => entityText(entity),
  cell: ({ entity }) => <Name text={capitalized(entityText(entity))} />,
};

const VALUES = (Object.keys(QUOTA_LABELS) as QuotaKey[]).map(
  (key): Column<QuotaRow> => ({
    label: QUOTA_LABELS[key].label,
    isNumeric: true,
    widthRem: 9.5,
    sortBy: ({ values }) => values[key] ?? null,
    cell: ({ values: { [key]: value } }) =>
      value !== undefined && <span title={`${key}=${value}`}>{valueText(key, value)}</span>,
  }),
);

function QuotaTable(props: SectionProps & { quotas: readonly QuotaRow[]; onEdit: (edit: Edit) => void }): VNode {
  const { principal, matches, isFiltered } = props.selection;
  const rows = props.quotas.filter(
    ({ entity }) => (principal === null || quotaAppliesTo(principal, entity)) && matches(entityText(entity)),
  );
  if (rows.length === 0) {
    const text = principal === null ? "No quotas are set, so clients are not throttled." : "This user has no quotas.";
    return <NoRows isFiltered={isFiltered}>{text}</NoRows>;
  }
  const button = (kind: "edit" | "remove", quota: QuotaRow): VNode => (
    <Button
      kind="quiet"
      icon={kind === "edit" ? Pencil : Trash}
      label={`${kind === "edit" ? "Edit" : "Remove"} the quotas of ${printable(entityText(quota.entity))}`}
      blocked={props.blocked}
      onClick={() => props.onEdit({ kind, quota })}
    />
  );
  const actions: Column<QuotaRow> = {
    label: "Actions",
    hidesLabel: true,
    widthRem: 6.5,
    cell: (quota) => (
      <span class="row-buttons">
        {button("edit", quota)}
        {button("remove", quota)}
      </span>
    ),
  };
  const used = VALUES.filter((column) => rows.some((row) => column.sortBy?.(row) !== null));
  return (
    <DataTable
      label="Quotas per broker"
      columns={[ENTITY, ...used, actions]}
      rows={rows}
      keyOf={({ entity }) => quotaEntityKey(entity)}
      initialSort={{ label: ENTITY.label, isDescending: false }}
    />
  );
}

export function QuotasSection({ quotas, ...props }: SectionProps & { quotas: Loadable<readonly QuotaRow[]> }): VNode {
  const [edit, setEdit] = useState<Edit | null>(null);
  const user = userOf(props.selection.principal ?? "") ?? "";
  const dialog = { onChanged: quotas.reload, onClose: () => setEdit(null) };
  const add = (
    <Button icon={Plus} blocked={props.blocked} onClick={() => setEdit({ kind: "add" })}>
      Set quotas
    </Button>
  );
  return (
    <Section title="Quotas" actions={add}>
      <Loaded from={quotas} rows={2}>
        {(all) => <QuotaTable {...props} quotas={all} onEdit={setEdit} />}
      </Loaded>
      {edit?.kind === "add" && <QuotaDialog {...dialog} user={user} quota={null} />}
      {edit?.kind === "edit" && <QuotaDialog {...dialog} user={user} quota={edit.quota} />}
      {edit?.kind === "remove" && <RemoveQuotasDialog {...dialog} quota={edit.quota} />}
    </Section>
  );
}
