import { Plus, X } from "lucide-preact";
import type { ComponentChildren, VNode } from "preact";
import { useId, useState } from "preact/hooks";
import type { DeadLetter } from "#contract/dead-letter-headers.ts";
import type { InputOf } from "../../../api/api.ts";
import type { PartitionerName, RecordPosition, TypedBytes, TypedJson } from "../../../api/records.ts";
import { cluster, topicNamed } from "../../lib/cluster.ts";
import { call } from "../../lib/server.ts";
import { currentSession } from "../../lib/session.ts";
import { useCall } from "../../lib/use-call.ts";
import { Button } from "../../ui/button.tsx";
import { useConsent } from "../../ui/consent.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { Field, Segmented, SelectField, TextField } from "../../ui/fields.tsx";
import { Notice } from "../../ui/states.tsx";
import { showDone } from "../../ui/toast-store.ts";
import { produceCommand, resendCommand } from "./commands.ts";
import { OmissionNotice } from "./dead-letter.tsx";
import { COPY_PARTITIONERS, HASHES, PARTITIONER_HINT } from "./partitioners.ts";
import { type Draft, useRecordDraft } from "./record-draft.ts";
import { integerOf } from "./view.ts";

interface WriteDialogProps {
  readonly onClose: () => void;
  readonly onWritten: (topic: string) => void;
}

export interface ResentRecord {
  readonly from: InputOf<"records.resend">["from"];
  readonly letter: DeadLetter | null;
}

interface PartProps {
  readonly name: "Key" | "Value";
  readonly draft: Draft;
  readonly onChange: (draft: Draft) => void;
}

type Headers = InputOf<"records.produce">["headers"];

const ENCODINGS = [
  ["utf8", "Text"],
  ["hex", "Hex"],
  ["base64", "Base64"],
  ["schema", "Schema"],
  ["null", "Null"],
] as const;
const SENT_BEFORE = "This draft was sent before, and the outcome is unknown. Look for it among the newest records.";
const PARTITIONERS = [["", "Not chosen"], ...COPY_PARTITIONERS] as const;
const SUGGESTED_TOPICS_MAX = 100;
/** A longer command is impractical to paste. */
const COMMAND_LENGTH_MAX = 4000;

function finish({ onClose, onWritten }: WriteDialogProps, topic: string, { partition, offset }: RecordPosition): void {
  showDone(`Wrote offset ${offset} of partition ${partition} in ${topic}`);
  onClose();
  onWritten(topic);
}

/** Enter in a field would submit the form, and a record cannot be withdrawn. Only the button writes it. */
function Fields({ children }: { children: ComponentChildren }): VNode {
  const ignoreEnter = (event: KeyboardEvent): void => {
    const isField = event.target instanceof HTMLInputElement || event.target instanceof HTMLSelectElement;
    if (event.key === "Enter" && isField) event.preventDefault();
  };
  return (
    <div class="stack" onKeyDown={ignoreEnter}>
      {children}
    </div>
  );
}

const isPartition = (text: string): boolean => text.trim() === "" || integerOf(text.trim()) !== null;

function PartitionField(props: { value: string; onChange: (value: string) => void; isKept?: boolean }): VNode {
  const { value, onChange, isKept = false } = props;
  const byDefault = isKept ? "Empty: the record's own partition." : "Empty: chosen by the partitioner.";
  const hint = isPartition(value) ? byDefault : "Must be a number.";
  return <TextField label="Partition" value={value} onChange={onChange} hint={hint} isNumeric />;
}

function SchemaFields({ name, draft, onChange, hasSubject }: PartProps & { hasSubject: boolean }): VNode | null {
  if (draft.isNull) return null;
  if (draft.encoding === "schema") {
    return (
      <div class="produce-schema">
        <TextField
          label={`${name} schema`}
          value={draft.schema}
          hint="latest, version:N or id:N"
          onChange={(schema) => onChange({ ...draft, schema })}
        />
        <TextField
          label={`${name} message`}
          value={draft.message}
          hint="If a Protobuf schema has several."
          onChange={(message) => onChange({ ...draft, message })}
        />
      </div>
    );
  }
  if (!hasSubject) return null;
  return (
    <Notice tone="warning">
      This topic's {name.toLowerCase()}s have a schema, and other bytes can stop its consumers. Select Schema to encode
      JSON.
    </Notice>
  );
}

function BytesField({ name, draft, onChange }: PartProps): VNode {
  const id = useId();
  const { isNull } = draft;
  return (
    <div class="field">
      <textarea
        id={id}
        rows={name === "Key" ? 1 : 6}
        value={isNull ? "" : draft.text}
        placeholder={isNull ? (name === "Key" ? "No key" : "Null: a tombstone in a compacted topic") : undefined}
        spellcheck={false}
        onInput={(event) => onChange({ ...draft, isNull: false, text: event.currentTarget.value })}
      />
      <div class="row produce-label">
        <label for={id}>{name}</label>
        <Segmented
          label={`Encoding of the ${name.toLowerCase()}`}
          value={isNull ? "null" : draft.encoding}
          options={ENCODINGS}
          onChange={(encoding) =>
            onChange(encoding === "null" ? { ...draft, isNull: true } : { ...draft, isNull: false, encoding })
          }
        />
      </div>
    </div>
  );
}

function HeaderFields({ headers, onChange }: { headers: Headers; onChange: (headers: Headers) => void }): VNode {
  const input = (at: number, field: "name" | "value"): VNode => (
    <input
      type="text"
      aria-label={`Header ${at + 1} ${field}`}
      placeholder={field}
      value={headers[at]![field]}
      autocomplete="off"
      spellcheck={false}
      onInput={(event) => onChange(headers.with(at, { ...headers[at]!, [field]: event.currentTarget.value }))}
    />
  );
  return (
    <>
      {headers.map((_, at) => (
        <div key={at} class="produce-header">
          {input(at, "name")}
          {input(at, "value")}
          <Button
            kind="quiet"
            icon={X}
            label={`Remove header ${at + 1}`}
            onClick={() => onChange(headers.toSpliced(at, 1))}
          />
        </div>
      ))}
      <div>
        <Button icon={Plus} onClick={() => onChange([...headers, { name: "", value: "" }])}>
          Add header
        </Button>
      </div>
    </>
  );
}

function typedBytes({ isNull, encoding, text, schema, message }: Draft): TypedBytes | TypedJson | null {
  if (isNull) return null;
  if (encoding === "schema") return { encoding, text, schema: schema.trim(), message: message.trim() || null };
  return { encoding, text };
}

export function ProduceDialog(props: WriteDialogProps & { topic: string }): VNode {
  const { topic } = props;
  const { draft, isRestored, mayBeWritten, send, edit, discard } = useRecordDraft(topic);
  const consent = useConsent(mayBeWritten ? SENT_BEFORE : null, "Allow sending the request again");
  const { key, value, headers, partition, partitioner } = draft;
  const subjects = useCall("records.subjects", { topic }).data;
  const record = {
    topic,
    partitioner,
    partition: integerOf(partition.trim()),
    key: typedBytes(key),
    value: typedBytes(value),
    headers: headers.filter((header) => header.name !== "" || header.value !== ""),
  };
  const isShort = key.text.length + value.text.length <= COMMAND_LENGTH_MAX;
  // An empty key is rarely meant: all such records would go to one partition.
  const editKey = (next: Draft): void =>
    edit({ key: next.text === "" && key.text !== "" && next.encoding !== "schema" ? { ...next, isNull: true } : next });
  const editValue = (next: Draft): void => edit({ value: next });
  const onWritten = (to: string): void => {
    discard();
    props.onWritten(to);
  };
  return (
    <FormDialog
      title={`Produce to ${topic}`}
      submitLabel="Produce"
      command={isShort ? produceCommand(record, currentSession().commandOptions) : null}
      canSubmit={isPartition(partition) && consent.isGiven}
      extraAction={isRestored && <Button onClick={discard}>Discard draft</Button>}
      onClose={props.onClose}
      onSubmit={async () => finish({ ...props, onWritten }, topic, await send(() => call("records.produce", record)))}
    >
      <Fields>
        <BytesField name="Key" draft={key} onChange={editKey} />
        <SchemaFields name="Key" draft={key} onChange={editKey} hasSubject={subjects?.key ?? false} />
        <BytesField name="Value" draft={value} onChange={editValue} />
        <SchemaFields name="Value" draft={value} onChange={editValue} hasSubject={subjects?.value ?? false} />
        <HeaderFields headers={headers} onChange={(next) => edit({ headers: next })} />
        <PartitionField value={partition} onChange={(next) => edit({ partition: next })} />
        {record.key !== null && record.partition === null && (
          <SelectField
            label="Partitioner"
            value={partitioner}
            options={HASHES}
            onChange={(next) => edit({ partitioner: next })}
            hint={PARTITIONER_HINT}
          />
        )}
      </Fields>
      {consent.notice}
    </FormDialog>
  );
}

/** Suggests the writable topics whose names contain `search`. */
function TopicField(props: { value: string; search: string; onChange: (value: string) => void }): VNode {
  const listId = useId();
  const suggested = (cluster.value?.topics ?? [])
    .filter(({ name, isInternal, mirror }) => !isInternal && !mirror && name.includes(props.search))
    .slice(0, SUGGESTED_TOPICS_MAX);
  return (
    <>
      <Field label="Topic">
        {(control) => (
          <input
            {...control}
            type="text"
            list={listId}
            value={props.value}
            autocomplete="off"
            spellcheck={false}
            onInput={(event) => props.onChange(event.currentTarget.value)}
          />
        )}
      </Field>
      <datalist id={listId}>
        {suggested.map(({ name }) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </>
  );
}

export function ResendDialog(props: WriteDialogProps & ResentRecord): VNode {
  const { from, letter } = props;
  const [typed, setTyped] = useState(topicNamed(from.topic)?.mirror ? "" : from.topic);
  const [partition, setPartition] = useState("");
  const [partitioner, setPartitioner] = useState<PartitionerName | "">("");
  const isSameTopic = typed.trim() === from.topic;
  const to = {
    topic: typed.trim(),
    partition: integerOf(partition.trim()),
    partitioner: isSameTopic || partitioner === "" ? undefined : partitioner,
  };
  const check = useCall("records.checkResend", topicNamed(to.topic) ? { from, topic: to.topic } : null).data;
  const isComplete = to.topic !== "" && isPartition(partition);
  return (
    <FormDialog
      title={`Resend offset ${from.offset} of partition ${from.partition}`}
      submitLabel="Resend"
      command={isComplete ? resendCommand({ from, to }, currentSession().commandOptions) : null}
      canSubmit={isComplete}
      onClose={props.onClose}
      onSubmit={async () => finish(props, to.topic, await call("records.resend", { from, to }))}
    >
      <p>Writes a new record with the same key, value and headers, byte for byte, and the current time.</p>
      <OmissionNotice letter={letter} />
      <Fields>
        <TopicField value={typed} onChange={setTyped} search={isSameTopic ? "" : to.topic} />
        {check?.warnings.map((warning) => (
          <Notice key={warning} tone="warning">
            The {warning}.
          </Notice>
        ))}
        <PartitionField value={partition} onChange={setPartition} isKept={isSameTopic} />
        {!isSameTopic && to.partition === null && (
          <SelectField
            label="Partitioner"
            value={partitioner}
            options={PARTITIONERS}
            onChange={setPartitioner}
            hint={PARTITIONER_HINT}
          />
        )}
      </Fields>
    </FormDialog>
  );
}
