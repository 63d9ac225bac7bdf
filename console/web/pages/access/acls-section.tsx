import { Plus, ShieldOff, Trash } from "lucide-preact";
import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import { aclKey, type AclRow, EVERY_HOST, EVERY_NAME } from "#contract/acls.ts";
import { userNameOf } from "#contract/matchable.ts";
import { isGroupPrincipal } from "#contract/users.ts";
import type { OutputOf } from "../../../api/api.ts";
import { aclAppliesTo, principalLabel } from "../../../api/principals.ts";
import { currentSession } from "../../lib/session.ts";
import type { Loadable } from "../../lib/use-call.ts";
import { Button } from "../../ui/button.tsx";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { Section } from "../../ui/page.tsx";
import { Loaded, Notice } from "../../ui/states.tsx";
import { Badge, Name } from "../../ui/values.tsx";
import { AddAclDialog, RemoveAclDialog } from "./acl-dialogs.tsx";
import { aclText, asLabel } from "./acl-text.ts";
import { NoRows, PrincipalLink, type SectionProps } from "./parts.tsx";

function ResourceName({ acl }: { acl: AclRow }): VNode {
  const isPrefix = acl.patternType === "PREFIXED";
  if (!isPrefix && acl.resourceName === EVERY_NAME) return <span class="muted">All</span>;
  return (
    <>
      <Name text={acl.resourceName} /> {isPrefix && <Badge>Prefix</Badge>}
    </>
  );
}

const COLUMNS: readonly Column<AclRow>[] = [
  {
    label: "User or group",
    sortBy: ({ principal }) => principalLabel(principal),
    cell: ({ principal }) => <PrincipalLink principal={principal} />,
  },
  {
    label: "Permission",
    widthRem: 7,
    sortBy: (acl) => acl.permission,
    cell: (acl) => (acl.permission === "DENY" ? <strong>Deny</strong> : "Allow"),
  },
  { label: "Operation", widthRem: 9.5, sortBy: (acl) => acl.operation, cell: (acl) => asLabel(acl.operation) },
  { label: "Resource", widthRem: 9, sortBy: (acl) => acl.resourceType, cell: (acl) => asLabel(acl.resourceType) },
  { label: "Name", sortBy: (acl) => acl.resourceName, cell: (acl) => <ResourceName acl={acl} /> },
  {
    label: "Host",
    widthRem: 9,
    cell: ({ host }) => (host === EVERY_HOST ? <span class="muted">Any</span> : <Name text={host} />),
  },
];

function AclTable(props: SectionProps & { acls: readonly AclRow[]; onRemove: (acl: AclRow) => void }): VNode {
  const { principal, matches, isFiltered } = props.selection;
  const viewer = currentSession();
  const groups = principal === viewer.principal ? viewer.groups : [];
  const rows = props.acls.filter(
    (acl) => (principal === null || aclAppliesTo(principal, acl, groups)) && matches(aclText(acl)),
  );
  if (rows.length === 0) {
    const text =
      principal === null ? "No ACLs yet." : `No ACL applies to this ${isGroupPrincipal(principal) ? "group" : "user"}.`;
    return <NoRows isFiltered={isFiltered}>{`${text} Superusers need none.`}</NoRows>;
  }
  const actions: Column<AclRow> = {
    label: "Actions",
    hidesLabel: true,
    widthRem: 4,
    cell: (acl) => (
      <span class="row-buttons">
        <Button
          kind="quiet"
          icon={Trash}
          label={`Remove ${printable(aclText(acl))}`}
          blocked={props.blocked}
          onClick={() => props.onRemove(acl)}
        />
      </span>
    ),
  };
  return (
    <DataTable
      label="Access control lists"
      columns={[...COLUMNS, actions]}
      rows={rows}
      keyOf={aclKey}
      initialSort={{ label: "User or group", isDescending: false }}
    />
  );
}

export function AclsSection({ acls, ...props }: SectionProps & { acls: Loadable<OutputOf<"access.acls">> }): VNode {
  const [edit, setEdit] = useState<AclRow | "add" | null>(null);
  const dialog = { acls: acls.data?.acls ?? [], onChanged: acls.reload, onClose: () => setEdit(null) };
  const add = acls.data?.acls !== null && (
    <Button icon={Plus} blocked={props.blocked} onClick={() => setEdit("add")}>
      Add ACL
    </Button>
  );
  return (
    <Section title="ACLs" actions={add}>
      <Loaded from={acls} rows={2}>
        {({ acls: all }) =>
          all === null ? (
            <Notice icon={ShieldOff}>
              This cluster has no authorizer, so every client may do everything. To turn on ACLs in Tidemark, set{" "}
              <code>security: Secure</code> in the Cluster, or run <code>tidemark up --secure</code>.
            </Notice>
          ) : (
            <AclTable {...props} acls={all} onRemove={setEdit} />
          )
        }
      </Loaded>
      {edit === "add" && <AddAclDialog {...dialog} user={userNameOf(props.selection.principal ?? "")} />}
      {edit !== null && edit !== "add" && <RemoveAclDialog {...dialog} acl={edit} />}
    </Section>
  );
}
