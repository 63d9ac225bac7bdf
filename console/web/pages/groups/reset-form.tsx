/* The first step of an offset reset: the target and the partitions. */
import type { VNode } from "preact";
import { useId, useState } from "preact/hooks";
import type { GroupDetail, GroupPartition, OffsetTarget, TopicSelection } from "../../../api/groups.ts";
import { partitionsIn } from "../../../api/offset-reset.ts";
import { cluster, topicNamed } from "../../lib/cluster.ts";
import { timeInputValue, timeOfInput, zoneOfInput } from "../../lib/time.ts";
import { Button } from "../../ui/button.tsx";
import { Checkbox, Field, Segmented, TextField } from "../../ui/fields.tsx";

interface TopicChoice {
  readonly topic: string;
  readonly isChosen: boolean;
  readonly partitions: string;
}

export interface ResetInput {
  readonly kind: OffsetTarget["kind"];
  readonly time: string;
  readonly offset: string;
  readonly shift: string;
  readonly topics: readonly TopicChoice[];
}

const KINDS = [
  ["earliest", "Earliest"],
  ["latest", "Latest"],
  ["time", "Time"],
  ["offset", "Offset"],
  ["shift", "Shift"],
] as const;

const HOUR_MS = 3_600_000;

/** All topics of the group or, to skip the next record of `skipped`, only that partition. */
export function initialInput(group: GroupDetail, skipped: GroupPartition | null): ResetInput {
  const topics = [...new Set(group.partitions.map(({ topic }) => topic))].map((topic) =>
    topic === skipped?.topic
      ? { topic, isChosen: true, partitions: String(skipped.partition) }
      : { topic, isChosen: skipped === null, partitions: "" },
  );
  const offset = skipped?.next ? String(BigInt(skipped.next.offset) + 1n) : "";
  const time = timeInputValue(Date.now() - HOUR_MS);
  return { kind: skipped === null ? "earliest" : "offset", time, offset, shift: "", topics };
}

/** Null while the input is incomplete. */
export function targetOf({ kind, time, offset, shift }: ResetInput): OffsetTarget | null {
  if (kind === "offset") return /^\d{1,18}$/.test(offset.trim()) ? { kind, offset: offset.trim() } : null;
  if (kind === "shift") {
    const by = shift.trim().replace("−", "-");
    return /^[+-]?\d{1,18}$/.test(by) ? { kind, by: by.replace("+", "") } : null;
  }
  if (kind !== "time") return { kind };
  const timestampMs = timeOfInput(time);
  return timestampMs === null ? null : { kind, timestampMs: Math.max(0, timestampMs) };
}

/** Null if no topic is chosen, or a list of partitions is invalid. */
export function selectionOf({ topics }: ResetInput): TopicSelection[] | null {
  const selection: TopicSelection[] = [];
  for (const { topic, partitions: text } of topics.filter(({ isChosen }) => isChosen)) {
    const partitions = partitionsIn(text);
    if (partitions === undefined) return null;
    selection.push({ topic, partitions });
  }
  return selection.length === 0 ? null : selection;
}

interface FormProps {
  readonly input: ResetInput;
  readonly onChange: (input: ResetInput) => void;
}

function TargetValue({ input, onChange }: FormProps): VNode {
  const hint = (typed: string, text: string, rule: string): VNode =>
    typed.trim() !== "" && targetOf(input) === null ? <span class="bad">{rule}</span> : <span>{text}</span>;
  switch (input.kind) {
    case "earliest":
      return <p class="muted">The group consumes every stored record again.</p>;
    case "latest":
      return <p class="muted">The group skips every stored record, and consumes only new ones.</p>;
    case "time":
      return (
        <Field
          label={`Time (${zoneOfInput(input.time)})`}
          hint="The group continues at the first record of this time or later."
        >
          {(control) => (
            <input
              {...control}
              type="datetime-local"
              step="1"
              value={input.time}
              onInput={(event) => onChange({ ...input, time: event.currentTarget.value })}
            />
          )}
        </Field>
      );
    case "offset":
      return (
        <TextField
          label="New offset"
          hint={hint(
            input.offset,
            "The offset of the next record to consume.",
            "The offset must be an integer of 0 or more.",
          )}
          value={input.offset}
          onChange={(offset) => onChange({ ...input, offset })}
          isNumeric
        />
      );
    case "shift":
      return (
        <TextField
          label="Shift by"
          hint={hint(
            input.shift,
            "In each partition, -100 repeats 100 records and 1 skips one.",
            "The shift must be an integer.",
          )}
          value={input.shift}
          onChange={(shift) => onChange({ ...input, shift })}
        />
      );
  }
}

function Topics({ input, onChange }: FormProps): VNode {
  const { topics } = input;
  const update = (choice: TopicChoice): void =>
    onChange({ ...input, topics: topics.map((one) => (one.topic === choice.topic ? choice : one)) });
  const isInvalid = (one: TopicChoice): boolean => one.isChosen && partitionsIn(one.partitions) === undefined;
  return (
    <fieldset class="reset-topics">
      <legend>
        Topics and partitions <span class="unit">(such as 0-3, 7)</span>
      </legend>
      {topics.map((one) => (
        <div key={one.topic} class="reset-topic">
          <Checkbox label={one.topic} isChecked={one.isChosen} onChange={(isChosen) => update({ ...one, isChosen })} />
          <input
            type="text"
            aria-label={`Partitions of ${one.topic}`}
            aria-invalid={isInvalid(one)}
            placeholder="All partitions"
            value={one.partitions}
            disabled={!one.isChosen}
            autocomplete="off"
            onInput={(event) => update({ ...one, partitions: event.currentTarget.value })}
          />
        </div>
      ))}
      {topics.some(isInvalid) && <p class="bad">Partitions must be a list of numbers and ranges, such as 0-3, 7.</p>}
      {!topics.some(({ isChosen }) => isChosen) && <p class="muted">Choose at least one topic.</p>}
    </fieldset>
  );
}

/** Thousands of options would slow the dialog down. */
const SUGGESTIONS_MAX = 50;

function AddTopic({ input, onChange }: FormProps): VNode {
  const [text, setText] = useState("");
  const [topic, id] = [text.trim(), useId()];
  const isNew = (name: string): boolean => input.topics.every((one) => one.topic !== name);
  const suggestions = (cluster.value?.topics ?? [])
    .filter(({ name, isInternal }) => !isInternal && name.includes(topic) && isNew(name))
    .slice(0, SUGGESTIONS_MAX);
  const canAdd = topicNamed(topic) !== undefined && isNew(topic);
  const add = (): void => {
    onChange({ ...input, topics: [...input.topics, { topic, isChosen: true, partitions: "" }] });
    setText("");
  };
  const addOnEnter = (event: KeyboardEvent): void => {
    if (event.key !== "Enter" || topic === "") return;
    event.preventDefault();
    if (canAdd) add();
  };
  return (
    <div class="row">
      <input
        type="text"
        list={id}
        aria-label="Another topic"
        placeholder="Another topic"
        value={text}
        autocomplete="off"
        onKeyDown={addOnEnter}
        onInput={(event) => setText(event.currentTarget.value)}
      />
      <datalist id={id}>
        {suggestions.map(({ name }) => (
          <option key={name} value={name} />
        ))}
      </datalist>
      <Button isDisabled={!canAdd} onClick={add}>
        Add topic
      </Button>
    </div>
  );
}

export function ResetForm({ input, onChange }: FormProps): VNode {
  return (
    <>
      <div>
        <div class="reset-label">Reset to</div>
        <Segmented
          label="Reset to"
          value={input.kind}
          options={KINDS}
          onChange={(kind) => onChange({ ...input, kind })}
        />
      </div>
      <TargetValue input={input} onChange={onChange} />
      <Topics input={input} onChange={onChange} />
      <AddTopic input={input} onChange={onChange} />
    </>
  );
}
