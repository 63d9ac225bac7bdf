import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import { settingCommand } from "../../../api/admin-commands.ts";
import type { TopicState } from "../../../api/cluster-state.ts";
import { mayDeleteRecords, plainValue, quantityOf, readableValue } from "../../../api/setting-values.ts";
import type { Setting, SettingsResource } from "../../../api/settings.ts";
import { call } from "../../lib/server.ts";
import { currentSession } from "../../lib/session.ts";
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
  readonly onChanged: () => void;
  readonly onClose: () => void;
}

const UNIT_HINTS = {
  duration: "Milliseconds, or a duration such as 12h or 7d",
  size: "Bytes, or a size such as 10 MB or 1 GiB",
} as const;

function ValueField(props: { setting: Setting; value: string; onChange: (value: string) => void }): VNode {
  const { setting, ...bound } = props;
  const { key, choices } = setting;
  if (setting.isSensitive) return <PasswordField label="Value" {...bound} />;
  if (choices !== null && setting.type !== "list") {
    const options = [...new Set([setting.value ?? "", ...choices])].map((one) => [one, printable(one)] as const);
    return <SelectField label="Value" {...bound} options={options} />;
  }
  const [quantity, readable] = [quantityOf(key), readableValue(key, plainValue(key, props.value))];
  const hint =
    quantity === null
      ? choices && `One or more of ${choices.join(", ")}, separated by commas`
      : `${UNIT_HINTS[quantity]}${readable === null ? "" : `. Entered: ${readable}`}`;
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

function deletionText(key: string, next: string | null): string {
  const limit = next === null ? null : readableValue(key, next);
  if (limit === null) return "Existing records may be deleted.";
  return quantityOf(key) === "duration"
    ? `Records older than ${limit} will be deleted.`
    : `The oldest records of a partition that exceeds ${limit} will be deleted.`;
}

export function SettingDialog({ setting, isReset, resource, topic, onChanged, onClose }: SettingDialogProps): VNode {
  const { key, fallback } = setting;
  const [text, setText] = useState(setting.value ?? "");
  const value = isReset ? null : setting.isSensitive ? text : plainValue(key, text);
  // The fallback may be in another unit, such as log.retention.hours.
  const next = value ?? (fallback?.key.endsWith(key) === true ? fallback.value : null);
  const save = async (): Promise<void> => {
    await call("settings.change", { resource, key, value });
    onChanged();
    onClose();
    showDone(`${isReset ? "Reset" : "Changed"} ${key}`);
  };
  const shown = setting.isSensitive && !isReset ? "VALUE" : value;
  return (
    <FormDialog
      title={`${isReset ? "Reset" : "Edit"} ${key}`}
      submitLabel={isReset ? "Reset" : "Save"}
      command={settingCommand({ resource, key, value: shown }, currentSession())}
      canSubmit={!(setting.isSensitive && value === "")}
      onSubmit={save}
      onClose={onClose}
    >
      {setting.documentation !== null && <p class="muted">{printable(setting.documentation)}</p>}
      {isReset ? <Fallback setting={setting} /> : <ValueField setting={setting} value={text} onChange={setText} />}
      {mayDeleteRecords(key, { from: setting.value, to: next }) && (
        <Notice tone="warning">{deletionText(key, next)} That cannot be undone.</Notice>
      )}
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
