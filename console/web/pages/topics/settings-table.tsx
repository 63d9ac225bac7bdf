import "./topics.css";
import { Pencil, Plus, RotateCcw, SearchX } from "lucide-preact";
import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import type { Problem } from "../../../api/problem.ts";
import { ownSourceOf, type Setting, type SettingsResource } from "../../../api/settings.ts";
import { cluster, topicNamed } from "../../lib/cluster.ts";
import { matcherFor } from "../../lib/filter.ts";
import { parameter, setParameters } from "../../lib/location.ts";
import { whyBlocked } from "../../lib/session.ts";
import { useCall } from "../../lib/use-call.ts";
import { Button } from "../../ui/button.tsx";
import { FilterInput } from "../../ui/fields.tsx";
import { Section } from "../../ui/page.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { Badge } from "../../ui/values.tsx";
import { AddSettingDialog } from "./add-setting-dialog.tsx";
import { SettingDialog, type SettingEdit } from "./setting-dialog.tsx";
import { SettingValue, SOURCE_LABELS } from "./setting-value.tsx";

const REFRESH_MS = 5000;
/** The settings that people look for most. They lead the defaults, which are otherwise sorted by key. */
const COMMON = /^(log\.)?(cleanup\.policy|retention\.(ms|bytes)|min\.insync\.replicas|max\.message\.bytes)$/;

interface ListProps {
  readonly resource: SettingsResource;
  readonly blocked: Problem | null;
  readonly onEdit: (edit: SettingEdit) => void;
}

function SettingRow({ setting, resource, blocked, onEdit }: ListProps & { setting: Setting }): VNode {
  const [key, isOwn] = [printable(setting.key), setting.source === ownSourceOf(resource)];
  const button = (isReset: boolean): VNode => (
    <Button
      kind="quiet"
      icon={isReset ? RotateCcw : Pencil}
      label={`${isReset ? "Reset" : "Edit"} ${key}`}
      blocked={blocked}
      onClick={() => onEdit({ setting, isReset })}
    />
  );
  return (
    <li class="setting">
      <code class="setting-key">{key}</code>
      <span class="setting-value">
        {setting.isSensitive ? <span class="muted">hidden</span> : <SettingValue name={key} value={setting.value} />}
      </span>
      <span class="setting-source">
        {setting.source !== "default" && (
          <Badge tone={isOwn ? "accent" : "plain"}>{SOURCE_LABELS[setting.source]}</Badge>
        )}
        {setting.isReadOnly && <Badge>Read-only</Badge>}
        {isOwn && !setting.isReadOnly && button(true)}
        {!setting.isReadOnly && button(false)}
      </span>
      {setting.documentation !== null && <p class="setting-documentation">{printable(setting.documentation)}</p>}
    </li>
  );
}

function SettingLists({
  settings,
  onAdd,
  ...props
}: ListProps & { settings: readonly Setting[]; onAdd: () => void }): VNode {
  const query = parameter("setting") ?? "";
  const matches = matcherFor(query);
  const own = ownSourceOf(props.resource);
  const found = settings.filter(({ key, value }) => matches(`${key} ${value ?? ""}`));
  const changed = found.filter(({ source }) => source !== "default");
  const defaults = found.filter(({ source }) => source === "default");
  const lists = [
    ["Changed", changed.toSorted((a, b) => Number(b.source === own) - Number(a.source === own))],
    ["Defaults", defaults.toSorted((a, b) => Number(COMMON.test(b.key)) - Number(COMMON.test(a.key)))],
  ] as const;
  return (
    <div class="stack">
      <div class="row">
        <FilterInput label="Filter settings" value={query} onChange={(setting) => setParameters({ setting })} />
        {own === "all-brokers" && (
          <Button icon={Plus} blocked={props.blocked} onClick={onAdd}>
            Add a setting
          </Button>
        )}
      </div>
      {found.length === 0 && <Empty icon={SearchX} title={query ? `No setting matches "${query}"` : "No settings"} />}
      {lists.map(
        ([title, list]) =>
          list.length > 0 && (
            <Section key={title} title={title}>
              <ul class="settings">
                {list.map((setting) => (
                  <SettingRow key={setting.key} setting={setting} {...props} />
                ))}
              </ul>
            </Section>
          ),
      )}
    </div>
  );
}

interface SettingsTableProps {
  readonly resource: SettingsResource;
  /** Shown beside the settings once they are loaded. */
  readonly aside?: ((settings: readonly Setting[]) => ComponentChildren) | undefined;
}

/** The settings of a topic or a broker, changed ones first, with buttons to edit and reset them. */
export function SettingsTable({ resource, aside }: SettingsTableProps): VNode {
  const loaded = useCall("settings.describe", { resource }, { refreshMs: REFRESH_MS });
  const [edit, setEdit] = useState<SettingEdit | null>(null);
  const [isAdding, setAdding] = useState(false);
  const topic = resource.kind === "topic" ? topicNamed(resource.name) : undefined;
  const blocked =
    resource.kind === "topic"
      ? whyBlocked({ operation: "ALTER_CONFIGS", resource: "topic", name: resource.name }, topic?.operations)
      : whyBlocked({ operation: "ALTER_CONFIGS", resource: "cluster" }, cluster.value?.operations);
  return (
    <>
      <Loaded from={loaded} rows={8}>
        {(settings) => (
          <div class={aside === undefined ? undefined : "settings-with-aside"}>
            <SettingLists
              settings={settings}
              resource={resource}
              blocked={blocked}
              onEdit={setEdit}
              onAdd={() => setAdding(true)}
            />
            {aside?.(settings)}
          </div>
        )}
      </Loaded>
      {isAdding && (
        <AddSettingDialog
          resource={resource}
          settings={loaded.data ?? []}
          onChanged={loaded.reload}
          onClose={() => setAdding(false)}
        />
      )}
      {edit !== null && (
        <SettingDialog
          {...edit}
          resource={resource}
          topic={topic}
          onChanged={loaded.reload}
          onClose={() => setEdit(null)}
        />
      )}
    </>
  );
}
