import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import { type AclRow, CLUSTER_NAME, EVERY_HOST, type Operation } from "#contract/acls.ts";
import {
  aclHostProblem,
  checkedOperations,
  principalIn,
  principalProblem,
  resourceProblem,
  userNameOf,
} from "#contract/matchable.ts";
import { isGroupPrincipal } from "#contract/users.ts";
import { aclCommand } from "../../../api/admin-commands.ts";
import { counted } from "../../../api/format.ts";
import { additionLocksOut, removalLocksOut } from "../../../api/lockout.ts";
import { refreshCluster } from "../../lib/cluster.ts";
import { call } from "../../lib/server.ts";
import { currentSession } from "../../lib/session.ts";
import { FormDialog } from "../../ui/dialog.tsx";
import { Checkbox, SelectField, TextField } from "../../ui/fields.tsx";
import { showDone, showProblem } from "../../ui/toast-store.ts";
import { aclText, asLabel } from "./acl-text.ts";
import { useLockoutConsent, useNameConsent } from "./parts.tsx";

interface AclDialogProps {
  /** All ACLs of the cluster. */
  readonly acls: readonly AclRow[];
  readonly onChanged: () => void;
  readonly onClose: () => void;
}

const LOCKOUT =
  "Unless you are a superuser, you will lock yourself out: you can then neither manage ACLs nor undo this.";
const GROUP_LOCKOUT = "If you belong to this group, you may lose the permission to manage ACLs and to undo this.";

const lockoutText = (principal: string): string => (isGroupPrincipal(principal) ? GROUP_LOCKOUT : LOCKOUT);

const PERMISSIONS = [
  ["ALLOW", "Allow"],
  ["DENY", "Deny"],
] as const;
const PATTERNS = [
  ["LITERAL", "Exact name"],
  ["PREFIXED", "Prefix"],
] as const;
const HINTS = {
  TOPIC: "A producer needs Write. A consumer needs Read, here and on its group. Both include Describe.",
  GROUP: "A consumer needs Read, here and on its topics.",
  TRANSACTIONAL_ID: "A transactional producer needs Write.",
  CLUSTER: "Alter lets a user manage users and ACLs, including its own.",
} as const;
const TYPES = (Object.keys(HINTS) as (keyof typeof HINTS)[]).map((type) => [type, asLabel(type)] as const);

interface AclForm extends Pick<AclRow, "resourceName" | "patternType" | "host" | "permission"> {
  readonly user: string;
  readonly resourceType: keyof typeof HINTS;
  readonly operations: readonly Operation[];
}

const operationsOf = ({ resourceType }: AclForm): Operation[] => [...(checkedOperations[resourceType] ?? []), "ALL"];

function AclFields({ form, onChange }: { form: AclForm; onChange: (form: AclForm) => void }): VNode {
  const bound = <K extends keyof AclForm>(key: K) => ({
    value: form[key],
    onChange: (value: AclForm[K]) => onChange({ ...form, [key]: value }),
  });
  const toggle = (operation: Operation, isChecked: boolean): void => {
    const others = form.operations.filter((one) => one !== operation);
    onChange({ ...form, operations: isChecked ? [...others, operation] : others });
  };
  return (
    <>
      <div class="field-row">
        <TextField label="User" {...bound("user")} isRequired hint="* for all users, or Group:NAME" />
        <SelectField label="Permission" {...bound("permission")} options={PERMISSIONS} hint="Deny overrides Allow" />
        <TextField label="Host" {...bound("host")} placeholder="Any" hint="An IP address or a range" />
      </div>
      <div class="field-row">
        <SelectField label="Resource" {...bound("resourceType")} options={TYPES} />
        {form.resourceType !== "CLUSTER" && (
          <>
            <SelectField label="Match" {...bound("patternType")} options={PATTERNS} />
            <TextField label="Name" {...bound("resourceName")} isRequired hint="* matches every name" />
          </>
        )}
      </div>
      <fieldset class="operations">
        <legend>Operations</legend>
        {operationsOf(form).map((operation) => (
          <Checkbox
            key={operation}
            label={asLabel(operation)}
            isChecked={form.operations.includes(operation)}
            onChange={(isChecked) => toggle(operation, isChecked)}
          />
        ))}
      </fieldset>
      <p class="field-hint">{HINTS[form.resourceType]}</p>
    </>
  );
}

function addedText({ count, existingCount }: { count: number; existingCount: number }): string {
  if (existingCount === count) return count === 1 ? "The ACL exists already" : `The ${count} ACLs exist already`;
  const added = `Added ${counted(count - existingCount, "ACL")}`;
  return existingCount === 0 ? added : `${added}; ${existingCount} ${existingCount === 1 ? "exists" : "exist"} already`;
}

export function AddAclDialog({ acls, onChanged, onClose, ...props }: AclDialogProps & { user: string }): VNode {
  const [form, setForm] = useState<AclForm>({
    user: props.user,
    permission: "ALLOW",
    host: "",
    resourceType: "TOPIC",
    patternType: "LITERAL",
    resourceName: "",
    operations: [],
  });
  const [session, user, isCluster] = [currentSession(), userNameOf(form.user), form.resourceType === "CLUSTER"];
  const shared: Omit<AclRow, "operation"> = {
    principal: principalIn(form.user),
    permission: form.permission,
    host: form.host.trim() || EVERY_HOST,
    resourceType: form.resourceType,
    patternType: isCluster ? "LITERAL" : form.patternType,
    resourceName: isCluster ? CLUSTER_NAME : form.resourceName,
  };
  const added = operationsOf(form)
    .filter((operation) => form.operations.includes(operation))
    .map((operation) => ({ ...shared, operation }));
  const isComplete = user !== "" && shared.resourceName !== "" && added.length > 0;
  const names = useNameConsent([
    ["User", user, principalProblem(shared.principal)],
    ["Name", shared.resourceName, resourceProblem(shared, "Match: Prefix")],
    ["Host", shared.host, aclHostProblem(shared.host)],
  ]);
  const access = { acls, principal: session.principal };
  const lockout = useLockoutConsent(additionLocksOut(added, access) ? lockoutText(shared.principal) : null);
  const add = async (): Promise<void> => {
    const { existingCount, warnings } = await call("access.addAcls", { acls: added });
    onChanged();
    onClose();
    const done = addedText({ count: added.length, existingCount });
    if (warnings.length === 0) showDone(done);
    else showProblem({ kind: "invalid", message: `${done}, but ${warnings.join("; ")}` });
    await refreshCluster();
  };
  return (
    <FormDialog
      title="Add an ACL"
      submitLabel="Add"
      command={isComplete ? added.map((acl) => aclCommand("add", acl, session)).join("\n") : null}
      canSubmit={isComplete && names.isGiven && lockout.isGiven}
      onSubmit={add}
      onClose={onClose}
    >
      <AclFields form={form} onChange={setForm} />
      {names.notice}
      {lockout.notice}
    </FormDialog>
  );
}

export function RemoveAclDialog({ acl, acls, onChanged, onClose }: AclDialogProps & { acl: AclRow }): VNode {
  const session = currentSession();
  const lockout = useLockoutConsent(
    removalLocksOut(acl, { acls, principal: session.principal }) ? lockoutText(acl.principal) : null,
  );
  const remove = async (): Promise<void> => {
    await call("access.removeAcl", { acl });
    onChanged();
    onClose();
    showDone("Removed the ACL");
    await refreshCluster();
  };
  return (
    <FormDialog
      title="Remove an ACL"
      submitLabel="Remove"
      isDestructive
      command={aclCommand("remove", acl, session)}
      canSubmit={lockout.isGiven}
      onSubmit={remove}
      onClose={onClose}
    >
      <p class="card access-subject">{printable(aclText(acl))}</p>
      <p>The change applies to connected clients too. A User resource that grants this ACL adds it again.</p>
      {lockout.notice}
    </FormDialog>
  );
}
