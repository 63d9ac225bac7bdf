import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import { nameProblem, userProblem } from "#contract/matchable.ts";
import { type QuotaKey, quotaProblem, type QuotaRow, type QuotaType } from "#contract/quotas.ts";
import { quotaCommands } from "../../../api/admin-commands.ts";
import { ProblemError } from "../../../api/problem.ts";
import { entityIn, entityText, keysFor, quotaChangeIn } from "../../../api/quota-form.ts";
import { enteredValue } from "../../../api/setting-values.ts";
import { call } from "../../lib/server.ts";
import { currentSession } from "../../lib/session.ts";
import { FormDialog } from "../../ui/dialog.tsx";
import { EnteredHint } from "../../ui/entered-hint.tsx";
import { SelectField, TextField } from "../../ui/fields.tsx";
import { showDone } from "../../ui/toast-store.ts";
import { useNameConsent } from "./parts.tsx";
import { QUOTA_LABELS } from "./quota-labels.ts";

interface QuotaDialogProps {
  readonly onChanged: () => void;
  readonly onClose: () => void;
}

const SCOPES = {
  User: ["user"],
  "Client id": ["client-id"],
  "User and client id": ["user", "client-id"],
  "IP address": ["ip"],
} as const;
const SCOPE_OPTIONS = (Object.keys(SCOPES) as (keyof typeof SCOPES)[]).map((scope) => [scope, scope] as const);
const NAME_LABELS = { user: "User", "client-id": "Client id", ip: "IP address" } as const;

interface EntityForm extends Readonly<Record<QuotaType, string>> {
  readonly scope: keyof typeof SCOPES;
}

function EntityFields({ form, onChange }: { form: EntityForm; onChange: (form: EntityForm) => void }): VNode {
  const types: readonly QuotaType[] = SCOPES[form.scope];
  return (
    <div class="field-row">
      <SelectField
        label="Applies to"
        value={form.scope}
        options={SCOPE_OPTIONS}
        onChange={(scope) => onChange({ ...form, scope })}
      />
      {types.map((type) => (
        <TextField
          key={type}
          label={NAME_LABELS[type]}
          value={form[type]}
          isRequired
          hint="* sets the default"
          onChange={(name) => onChange({ ...form, [type]: name })}
        />
      ))}
    </div>
  );
}

/** Edits `quota`, or sets quotas of an entity that the form names. */
export function QuotaDialog(props: QuotaDialogProps & { user: string; quota: QuotaRow | null }): VNode {
  const { quota, onChanged, onClose } = props;
  const before = quota?.values ?? {};
  const [form, setForm] = useState<EntityForm>({ scope: "User", user: props.user, "client-id": "", ip: "" });
  const [fields, setFields] = useState<Partial<Record<QuotaKey, string>>>(
    Object.fromEntries(Object.entries(before).map(([key, value]) => [key, String(value)])),
  );
  const entity = quota?.entity ?? entityIn(SCOPES[form.scope], form);
  const change = quotaChangeIn(entity, { fields, before });
  const [problem, isChanged] = [quotaProblem(change), Object.keys(change.values).length > 0];
  const [user, clientId] = quota === null ? [entity.user ?? "", entity["client-id"] ?? ""] : ["", ""];
  const names = useNameConsent([
    ["User", user, userProblem(user)],
    ["Client id", clientId, nameProblem(clientId)],
  ]);
  const save = async (): Promise<void> => {
    if (problem !== null) throw new ProblemError({ kind: "invalid", message: problem });
    await call("access.changeQuotas", change);
    onChanged();
    onClose();
    showDone(`Saved the quotas of ${entityText(entity)}`);
  };
  const field = (key: QuotaKey): VNode => (
    <TextField
      key={key}
      label={QUOTA_LABELS[key].label}
      hint={<EnteredHint entered={enteredValue(key, fields[key] ?? "")} hint={QUOTA_LABELS[key].hint} />}
      value={fields[key] ?? ""}
      onChange={(text) => setFields((last) => ({ ...last, [key]: text }))}
    />
  );
  return (
    <FormDialog
      title={quota === null ? "Set quotas" : `Edit the quotas of ${entityText(entity)}`}
      submitLabel="Save"
      command={isChanged && problem === null ? quotaCommands(change, currentSession()).join("\n") : null}
      canSubmit={isChanged && names.isGiven}
      onSubmit={save}
      onClose={onClose}
    >
      {quota === null && <EntityFields form={form} onChange={setForm} />}
      {names.notice}
      <div class="quota-fields">{keysFor(entity).map(field)}</div>
      <p class="field-hint">
        Each broker enforces quotas separately. An empty field {quota === null ? "changes nothing" : "sets no quota"}.
      </p>
    </FormDialog>
  );
}

export function RemoveQuotasDialog({ quota, onChanged, onClose }: QuotaDialogProps & { quota: QuotaRow }): VNode {
  const { entity } = quota;
  const change = { entity, values: Object.fromEntries(Object.keys(quota.values).map((key) => [key, null])) };
  const remove = async (): Promise<void> => {
    await call("access.changeQuotas", change);
    onChanged();
    onClose();
    showDone(`Removed the quotas of ${entityText(entity)}`);
  };
  return (
    <FormDialog
      title="Remove quotas"
      submitLabel="Remove"
      isDestructive
      command={quotaCommands(change, currentSession()).join("\n")}
      onSubmit={remove}
      onClose={onClose}
    >
      <p class="card access-subject">All quotas of {printable(entityText(entity))}</p>
      <p>Its clients fall back to the next matching quota, or are no longer throttled.</p>
    </FormDialog>
  );
}
