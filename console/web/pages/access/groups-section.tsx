import type { VNode } from "preact";
import { GROUP_PREFIX } from "#contract/users.ts";
import type { PrincipalRow } from "../../../api/principals.ts";
import { currentSession } from "../../lib/session.ts";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { Section } from "../../ui/page.tsx";
import { Badge, Count } from "../../ui/values.tsx";
import { NoRows, PrincipalLink, type SectionProps } from "./parts.tsx";

type GroupRow = Pick<PrincipalRow, "principal" | "acls">;

const COLUMNS: readonly Column<GroupRow>[] = [
  {
    label: "Group",
    sortBy: ({ principal }) => principal,
    cell: ({ principal }) => (
      <>
        <PrincipalLink principal={principal} label={principal.slice(GROUP_PREFIX.length)} />{" "}
        {currentSession().groups.includes(principal) && <Badge tone="accent">Your group</Badge>}
      </>
    ),
  },
  { label: "ACLs", isNumeric: true, widthRem: 5, sortBy: (row) => row.acls, cell: (row) => <Count value={row.acls} /> },
];

interface GroupsSectionProps extends Pick<SectionProps, "selection"> {
  /** The groups that have ACLs; null if the viewer may not list ACLs. */
  readonly groups: readonly GroupRow[] | null;
}

/** The OAuth groups that have ACLs, and the viewer's own. On a user's page, only the viewer's groups are known. */
export function GroupsSection({ groups, selection }: GroupsSectionProps): VNode | null {
  const viewer = currentSession();
  if (selection.principal !== null && selection.principal !== viewer.principal) return null;
  const counts = new Map(groups?.map(({ principal, acls }) => [principal, acls]));
  const all = new Set([...viewer.groups, ...(selection.principal === null ? counts.keys() : [])]);
  if (all.size === 0) return null;
  const rows = [...all]
    .filter((principal) => selection.matches(principal))
    .map((principal) => ({ principal, acls: groups && (counts.get(principal) ?? 0) }));
  return (
    <Section title="OAuth groups">
      {rows.length === 0 ? (
        <NoRows isFiltered={selection.isFiltered}>No groups.</NoRows>
      ) : (
        <DataTable label="All OAuth groups" columns={COLUMNS} rows={rows} keyOf={(row) => row.principal} />
      )}
    </Section>
  );
}
