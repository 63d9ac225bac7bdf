import type { VNode } from "preact";
import { useId, useState } from "preact/hooks";
import type { Setting, SettingsResource } from "../../../api/settings.ts";
import { useCall } from "../../lib/use-call.ts";
import { Field } from "../../ui/fields.tsx";
import { SettingDialog } from "./setting-dialog.tsx";

interface AddSettingProps {
  readonly resource: SettingsResource;
  /** Those that are set. */
  readonly settings: readonly Setting[];
  readonly onChanged: () => void;
  readonly onClose: () => void;
}

/** Apache Kafka has more keys than the console knows, so brokers decide whether a key is valid. */
const unknownSetting = (key: string): Setting => ({
  key,
  value: null,
  source: "unknown",
  type: "text",
  isReadOnly: false,
  isSensitive: key.endsWith(".password"),
  documentation: null,
  choices: null,
  fallback: null,
});

/** Brokers list a cluster-wide setting only while it is set, so a new one has no row to edit. */
export function AddSettingDialog({ settings, ...props }: AddSettingProps): VNode {
  const [text, setText] = useState("");
  const [key, listId] = [text.trim(), useId()];
  const known = useCall("settings.clusterWide", {}).data ?? [];
  const existing = settings.find((one) => one.key === key);
  const hint = existing === undefined ? "Such as log.retention.ms" : "This setting exists already; saving changes it";
  const keyField = (
    <Field label="Key" hint={hint}>
      {(control) => (
        <>
          <input
            {...control}
            type="text"
            list={listId}
            value={text}
            required
            autocomplete="off"
            autocapitalize="off"
            spellcheck={false}
            onInput={(event) => setText(event.currentTarget.value)}
          />
          <datalist id={listId}>
            {known.map((one) => (
              <option key={one.key} value={one.key} />
            ))}
          </datalist>
        </>
      )}
    </Field>
  );
  const setting = existing ?? known.find((one) => one.key === key) ?? unknownSetting(key);
  return <SettingDialog {...props} setting={setting} isReset={false} topic={undefined} keyField={keyField} />;
}
