import type { VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import { settingCommand } from "../../../api/admin-commands.ts";
import type { TopicState } from "../../../api/cluster-state.ts";
import { ProblemError } from "../../../api/problem.ts";
import { editableText, type EnteredValue, enteredValue, quantityOf } from "../../../api/setting-values.ts";
import type { Setting, SettingsResource } from "../../../api/settings.ts";
import { call } from "../../lib/server.ts";
import { currentSession } from "../../lib/session.ts";
import { useConsent } from "../../ui/consent.tsx";
import { EnteredHint } from "../../ui/entered-hint.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { PasswordField } from "../../ui/password-field.tsx";
import { SelectField, TextField } from "../../ui/fields.tsx";
import { Notice } from "../../ui/states.tsx";
import { showDone } from "../../ui/toast-store.ts";
import { OwnerNotice } from "./owner-notice.tsx";
import { SettingValue, SOURCE_LABELS } from "./setting-value.tsx";

export interface SettingEdit {
  readonly setting: Setting;
  readonly isReset: boolean;
}

interface SettingDialogProps extends SettingEdit {
  readonly resource: SettingsResource;
  readonly topic: TopicState | undefined;
  /** Chooses the key of a new setting. */
  readonly keyField?: VNode;
  readonly onChanged: () => void;
  readonly onClose: () => void;
}

const UNIT_HINTS = {
  duration: "A duration such as 500ms, 30min, 12h or 7d",
  size: "A size such as 512 B, 10 MB or 1 GiB",
} as const;

function ValueField(props: { setting: Setting; value: string; onChange: (value: string) => void }): VNode {
  const { setting, ...bound } = props;
  const { key, choices } = setting;
  if (setting.isSensitive) return <PasswordField label="Value" {...bound} />;
  if (choices !== null && setting.type !== "list") {
    const options = [...new Set([setting.value ?? "", ...choices])].map((one) => [one, printable(one)] as const);
    return <SelectField label="Value" {...bound} options={options} />;
  }
  const quantity = quantityOf(key);
  const hint =
    quantity === null ? (
      choices && `One or more of ${choices.join(", ")}, separated by commas`
    ) : (
      <EnteredHint entered={enteredValue(key, props.value)} hint={UNIT_HINTS[quantity]} />
    );
  return <TextField label="Value" {...bound} hint={hint ?? undefined} />;
}

function Fallback({ setting: { key, fallback } }: { setting: Setting }): VNode {
  if (fallback === null) return <p>The default applies again.</p>;
  return (
    <p>
      The value becomes {fallback.key !== key && <code>{printable(fallback.key)} = </code>}
      <SettingValue name={fallback.key} value={fallback.value} />. Source: {SOURCE_LABELS[fallback.source]}.
    </p>
  );
}

function doneText(outcome: "added" | "changed" | "unchanged", { setting: { key }, isReset }: SettingEdit): string {
  if (outcome === "unchanged") return isReset ? `${key} is not set any more` : `${key} has this value already`;
  return `${isReset ? "Reset" : outcome === "added" ? "Set" : "Changed"} ${key}`;
}

export function SettingDialog(props: SettingDialogProps): VNode {
  const { setting, isReset, resource, topic, keyField, onChanged, onClose } = props;
  const { key } = setting;
  const [text, setText] = useState(editableText(key, setting.value ?? ""));
  const [unconfirmed, setUnconfirmed] = useState<{ text: string; warning: string } | null>(null);
  useLayoutEffect(() => {
    setText(editableText(key, setting.value ?? ""));
    setUnconfirmed(null);
  }, [key]);
  // A warning is about the value that was sent, so another value is checked again.
  const warning = unconfirmed?.text === text ? unconfirmed.warning : null;
  const consent = useConsent(warning, "Allow these records to be deleted");
  const entered: EnteredValue = setting.isSensitive ? { value: text } : enteredValue(key, text);
  const [value, problem] = isReset ? [null] : [entered.value, entered.problem];
  const save = async (): Promise<void> => {
    if (problem !== undefined) throw new ProblemError({ kind: "invalid", message: problem });
    const outcome = await call("settings.change", { resource, key, value, isConfirmed: warning !== null });
    if (outcome.kind === "unconfirmed") return setUnconfirmed({ text, warning: outcome.warning });
    onChanged();
    onClose();
    showDone(doneText(outcome.kind, props));
  };
  // Enter in the key's field must not set an empty list, such as no cleanup policy.
  const lacksValue = value === "" && (setting.isSensitive || keyField !== undefined);
  const shown = setting.isSensitive && !isReset ? "VALUE" : value;
  return (
    <FormDialog
      title={keyField === undefined ? `${isReset ? "Reset" : "Edit"} ${key}` : "Add a setting"}
      submitLabel={isReset ? "Reset" : "Save"}
      command={
        problem === undefined && key !== "" ? settingCommand({ resource, key, value: shown }, currentSession()) : null
      }
      isDestructive={warning !== null}
      canSubmit={consent.isGiven && key !== "" && !lacksValue}
      onSubmit={save}
      onClose={onClose}
    >
      {keyField}
      {setting.documentation !== null && <p class="muted">{printable(setting.documentation)}</p>}
      {isReset ? <Fallback setting={setting} /> : <ValueField setting={setting} value={text} onChange={setText} />}
      {consent.notice}
      {topic?.isInternal === true && (
        <Notice tone="warning">
          Coordinators keep their state in this topic. A wrong setting can lose that state.
        </Notice>
      )}
      <OwnerNotice owner={topic?.owner ?? null}>
        It will undo this change unless spec.unmanagedConfig lists the key. Change spec.config instead.
      </OwnerNotice>
    </FormDialog>
  );
}
