import { KeyRound, Plus, Trash } from "lucide-preact";
import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import type { PasswordUser } from "../../../api/access.ts";
import { type PrincipalRow, principalLabel, userOf } from "../../../api/principals.ts";
import { currentSession } from "../../lib/session.ts";
import type { Loadable } from "../../lib/use-call.ts";
import { Button } from "../../ui/button.tsx";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { Section } from "../../ui/page.tsx";
import { Loaded } from "../../ui/states.tsx";
import { Count } from "../../ui/values.tsx";
import { NoRows, PrincipalLink, type SectionProps } from "./parts.tsx";
import { DeleteUserDialog, PasswordDialog } from "./user-dialogs.tsx";

interface UsersSectionProps extends SectionProps {
  readonly users: Loadable<readonly PasswordUser[]>;
  readonly principals: readonly PrincipalRow[];
  /** Shown after the viewer's name. */
  readonly badge: VNode;
}

type Edit = { readonly kind: "create" | "renew" | "delete"; readonly user: string };

const hasPassword = (row: PrincipalRow | undefined): boolean => (row?.mechanisms?.length ?? 0) > 0;
const NO_PASSWORD = "No password; may authenticate with a certificate or a token";

const userColumn = (badge: VNode): Column<PrincipalRow> => ({
  label: "User",
  sortBy: ({ principal }) => principalLabel(principal),
  cell: ({ principal }) => (
    <>
      <PrincipalLink principal={principal} /> {principal === currentSession().principal && badge}
    </>
  ),
});

const COLUMNS: readonly Column<PrincipalRow>[] = [
  {
    label: "Password",
    widthRem: 17,
    cell: (row) => <span class="muted">{hasPassword(row) ? row.mechanisms?.join(", ") : "None"}</span>,
  },
  { label: "ACLs", isNumeric: true, widthRem: 5, sortBy: (row) => row.acls, cell: (row) => <Count value={row.acls} /> },
  {
    label: "Quotas",
    isNumeric: true,
    widthRem: 6,
    sortBy: (row) => row.quotas,
    cell: (row) => <Count value={row.quotas} />,
  },
];

function UserTable(props: Omit<UsersSectionProps, "users"> & { onEdit: (edit: Edit) => void }): VNode {
  const { principals, selection, blocked, onEdit } = props;
  const rows = principals.filter(({ principal }) => selection.matches(principalLabel(principal)));
  if (rows.length === 0) return <NoRows isFiltered={selection.isFiltered}>No user has a password.</NoRows>;
  const buttons = (row: PrincipalRow): VNode => {
    const user = principalLabel(row.principal);
    const shared = (kind: Edit["kind"]) => ({ kind: "quiet" as const, blocked, onClick: () => onEdit({ kind, user }) });
    return (
      <span class="row-buttons">
        <Button {...shared("renew")} icon={KeyRound} label={`Change the password of ${printable(user)}`} />
        <Button {...shared("delete")} icon={Trash} label={`Delete user ${printable(user)}`} />
      </span>
    );
  };
  const actions: Column<PrincipalRow> = {
    label: "Actions",
    hidesLabel: true,
    widthRem: 6.5,
    cell: (row) => hasPassword(row) && buttons(row),
  };
  return (
    <DataTable
      label="All users"
      columns={[userColumn(props.badge), ...COLUMNS, actions]}
      rows={rows}
      keyOf={(row) => row.principal}
    />
  );
}

export function UsersSection({ users, ...props }: UsersSectionProps): VNode {
  const [edit, setEdit] = useState<Edit | null>(null);
  const { principal } = props.selection;
  const rowOf = (one: string | null) => props.principals.find((row) => row.principal === one);
  const [selected, user] = [rowOf(principal), principal === null ? "" : userOf(principal)];
  const shared = (kind: Edit["kind"]) => ({
    blocked: props.blocked,
    onClick: () => setEdit({ kind, user: user ?? "" }),
  });
  const actions = hasPassword(selected) ? (
    <>
      <Button {...shared("renew")} icon={KeyRound}>
        Change password
      </Button>
      <Button {...shared("delete")} icon={Trash}>
        Delete
      </Button>
    </>
  ) : (
    <Button {...shared("create")} icon={Plus}>
      {principal === null ? "Create user" : "Set a password"}
    </Button>
  );
  const dialog = { onChanged: users.reload, onClose: () => setEdit(null) };
  return (
    <Section title={principal === null ? "Users" : "Authentication"} actions={user !== null && actions}>
      <Loaded from={users} rows={2}>
        {() =>
          principal === null ? (
            <UserTable {...props} onEdit={setEdit} />
          ) : (
            <p class="card">
              {hasPassword(selected) ? `Password for ${selected?.mechanisms?.join(" and ")}` : NO_PASSWORD}
            </p>
          )
        }
      </Loaded>
      {edit?.kind === "delete" && <DeleteUserDialog {...dialog} user={edit.user} row={rowOf(`User:${edit.user}`)} />}
      {edit !== null && edit.kind !== "delete" && (
        <PasswordDialog {...dialog} user={edit.user} isNew={edit.kind === "create"} />
      )}
    </Section>
  );
}
