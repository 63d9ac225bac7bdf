import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import { createTopicCommand } from "../../../api/admin-commands.ts";
import { counted } from "../../../api/format.ts";
import { ProblemError } from "../../../api/problem.ts";
import { retentionIn, settingsIn, type TopicForm, topicIn } from "../../../api/topic-form.ts";
import { cluster, refreshCluster } from "../../lib/cluster.ts";
import { navigate } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { call } from "../../lib/server.ts";
import { currentSession } from "../../lib/session.ts";
import { FormDialog } from "../../ui/dialog.tsx";
import { EnteredHint } from "../../ui/entered-hint.tsx";
import { Field, SelectField, TextField } from "../../ui/fields.tsx";
import { showDone } from "../../ui/toast-store.ts";

const DEFAULT = "Broker default";
const POLICIES = [
  ["", DEFAULT],
  ["delete", "Delete old records"],
  ["compact", "Compact by key"],
  ["compact,delete", "Compact and delete"],
] as const;
const EMPTY: TopicForm = {
  name: "",
  partitions: "",
  replicationFactor: "",
  cleanupPolicy: "",
  retention: "",
  settings: "",
};

function settingsHint(form: TopicForm): string {
  const understood = settingsIn(form).flatMap(([key, { meaning }]) =>
    meaning === undefined ? [] : `${printable(key)} is ${meaning}`,
  );
  return `One key=value on each line${understood.length === 0 ? "" : `. Entered: ${understood.join(", ")}`}`;
}

export function CreateTopicDialog({ onClose }: { onClose: () => void }): VNode {
  const [form, setForm] = useState(EMPTY);
  const bound = (key: keyof TopicForm) => ({
    value: form[key],
    onChange: (value: string) => setForm((last) => ({ ...last, [key]: value })),
  });
  const topic = topicIn(form);
  const brokers = cluster.value?.brokers.filter(({ isAlive }) => isAlive).length;
  const create = async (): Promise<void> => {
    if (typeof topic === "string") throw new ProblemError({ kind: "invalid", message: topic });
    await call("topics.create", topic);
    await refreshCluster();
    showDone(`Created topic ${topic.name}`);
    navigate(paths.topic(topic.name), { replaces: true });
  };
  return (
    <FormDialog
      title="Create a topic"
      submitLabel="Create"
      command={typeof topic === "string" ? null : createTopicCommand(topic, currentSession())}
      onSubmit={create}
      onClose={onClose}
    >
      <TextField label="Name" {...bound("name")} isRequired hint="Letters, digits, '.', '_' and '-'" />
      <div class="field-row">
        <TextField
          label="Partitions"
          {...bound("partitions")}
          isNumeric
          placeholder={DEFAULT}
          hint="Can only be increased later"
        />
        <TextField
          label="Replication factor"
          {...bound("replicationFactor")}
          isNumeric
          placeholder={DEFAULT}
          hint={brokers === undefined ? undefined : `${counted(brokers, "broker")} available`}
        />
      </div>
      <div class="field-row">
        <SelectField<string> label="Cleanup policy" {...bound("cleanupPolicy")} options={POLICIES} />
        <TextField
          label="Retention"
          {...bound("retention")}
          placeholder={DEFAULT}
          hint={<EnteredHint entered={retentionIn(form)} hint="30min, 12h, 7d, or -1 for unlimited" />}
        />
      </div>
      <Field label="Other settings" hint={settingsHint(form)}>
        {(control) => (
          <textarea
            {...control}
            rows={2}
            spellcheck={false}
            placeholder="min.insync.replicas=2"
            value={form.settings}
            onInput={(event) => bound("settings").onChange(event.currentTarget.value)}
          />
        )}
      </Field>
    </FormDialog>
  );
}
