import { Radio, Search } from "lucide-preact";
import type { VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { FILTER_LENGTH_MAX } from "../../../api/records.ts";
import { parameter, setParameters } from "../../lib/location.ts";
import { timeInputValue, timeOfInput, zoneName, zoneOfInput } from "../../lib/time.ts";
import { Button } from "../../ui/button.tsx";
import { Segmented } from "../../ui/fields.tsx";
import { integerOf, partitionsOf, STARTS, type Start, type View } from "./view.ts";

const START_LABELS: Readonly<Record<Start, string>> = {
  newest: "Newest first",
  oldest: "Oldest first",
  since: "From a time",
  until: "Before a time",
  offset: "From an offset",
};
const MODES = [
  ["text", "Text"],
  ["cel", "CEL"],
] as const;
/** More partitions are typed, and not picked from the list. */
const LISTED_PARTITIONS_MAX = 200;
const QUARTER_HOUR_MS = 15 * 60_000;

const change = (changes: Readonly<Record<string, string | null>>): void => setParameters(changes, { isStep: true });

/** State that the user edits, and that follows the address when `applied` or `related` changes. */
function useDraft<T>(applied: T, related?: unknown): [T, (draft: T) => void] {
  const [draft, setDraft] = useState(applied);
  useLayoutEffect(() => setDraft(applied), [applied, related]);
  return [draft, setDraft];
}

interface DraftInputProps {
  readonly label: string;
  readonly type: "text" | "datetime-local";
  readonly value: string;
  readonly placeholder?: string;
  /** For a time, the zone of `value`. */
  readonly zone?: string;
  /** The query parameters for a text; null if it is malformed. */
  readonly parse: (text: string) => Record<string, string | null> | null;
}

/** Applies its value on Enter, and when it loses the focus. */
function DraftInput({ label, type, value, placeholder, zone, parse }: DraftInputProps): VNode {
  const [draft, setDraft] = useDraft(value);
  const changes = parse(draft);
  const apply = (): void => {
    if (changes !== null && draft !== value) change(changes);
  };
  const shared = {
    "aria-label": label,
    "aria-invalid": changes === null,
    title: label,
    value: draft,
    onInput: (event: Event) => setDraft((event.currentTarget as HTMLInputElement).value),
    onBlur: apply,
    onKeyDown: ({ key }: KeyboardEvent) => {
      if (key === "Enter") apply();
    },
  };
  if (type === "datetime-local") {
    const draftZone = draft === value ? zone : zoneOfInput(draft);
    const zonedLabel = `${label} in ${draftZone}`;
    return (
      <>
        <input {...shared} aria-label={zonedLabel} title={zonedLabel} type="datetime-local" step={1} />
        <span class="muted">{draftZone}</span>
      </>
    );
  }
  return <input {...shared} type="text" class="records-short" placeholder={placeholder} autocomplete="off" />;
}

function StartControl({ view }: { view: View }): VNode {
  const { start, at } = view;
  const hasTime = (one: Start): boolean => one === "since" || one === "until";
  const select = (next: Start): void => {
    const nowMs = Math.floor(Date.now() / 1000) * 1000;
    const timeMs = hasTime(start) ? at : nowMs - (next === "since" ? QUARTER_HOUR_MS : 0);
    change({ start: next === "newest" ? null : next, at: hasTime(next) ? String(timeMs) : null, live: null });
  };
  const parseTime = (text: string) => {
    const atMs = timeOfInput(text);
    return atMs === null ? null : { at: String(Math.max(0, atMs)) };
  };
  const parseOffset = (text: string) => {
    const digits = text.replace(/[\s,]/g, "");
    return integerOf(digits) === null ? null : { at: digits };
  };
  return (
    <>
      <select aria-label="Start" value={start} onChange={(event) => select(event.currentTarget.value as Start)}>
        {STARTS.map((one) => (
          <option key={one} value={one}>
            {START_LABELS[one]}
          </option>
        ))}
      </select>
      {hasTime(start) && (
        <DraftInput
          label="Time"
          type="datetime-local"
          value={timeInputValue(at)}
          zone={zoneName(at)}
          parse={parseTime}
        />
      )}
      {start === "offset" && <DraftInput label="Offset" type="text" value={String(at)} parse={parseOffset} />}
    </>
  );
}

function PartitionControl({ view, count }: { view: View; count: number }): VNode {
  const { partitions } = view.query;
  const listed = Math.min(count, LISTED_PARTITIONS_MAX);
  const isListed = partitions?.length === 1 && partitions[0]! < listed;
  const [choice, setChoice] = useDraft(partitions === null ? "" : isListed ? String(partitions[0]) : "typed");
  const select = (next: string): void => {
    setChoice(next);
    if (next !== "typed") change({ partitions: next });
  };
  const parse = (text: string) => (text.trim() === "" || partitionsOf(text) !== null ? { partitions: text } : null);
  const typed = parameter("partitions") ?? "";
  return (
    <>
      <select aria-label="Partitions" value={choice} onChange={(event) => select(event.currentTarget.value)}>
        <option value="">All partitions</option>
        <option value="typed">Several…</option>
        {Array.from({ length: listed }, (_, partition) => (
          <option key={partition} value={String(partition)}>
            {`Partition ${partition}`}
          </option>
        ))}
      </select>
      {choice === "typed" && (
        <DraftInput label="Partition numbers" type="text" placeholder="0, 4-7" value={typed} parse={parse} />
      )}
    </>
  );
}

function CelHelp(): VNode {
  return (
    <p class="records-help muted">
      Use <code>key, value, headers, partition, offset</code> and <code>timestamp</code>, as in{" "}
      <code>key.startsWith("eu-")</code>, <code>has(value.error)</code> or <code>headers["source"] == "web"</code>. For
      a repeated header, write <code>"web" in headerValues["source"]</code>. Or open a record and click a field.
    </p>
  );
}

interface QueryBarProps {
  readonly view: View;
  readonly isLive: boolean;
  readonly partitionCount: number;
  /** The user has submitted the filter that is applied already. */
  readonly onRepeat: () => void;
}

export function QueryBar(props: QueryBarProps): VNode {
  const { view, isLive } = props;
  const applied = view.query.filter?.source ?? "";
  const [source, setSource] = useDraft(applied);
  const [mode, setMode] = useDraft<"text" | "cel">(parameter("cel") === null ? "text" : "cel", applied);
  const search = (text: string): void => change({ q: text, cel: mode === "cel" ? "1" : null });
  const submit = (event: Event): void => {
    event.preventDefault();
    const text = source.trim() === "" ? "" : source;
    search(text);
    if (text === applied && (text === "" || mode === view.query.filter?.kind)) props.onRepeat();
  };
  const edit = (text: string): void => {
    setSource(text);
    if (text === "" && applied !== "") search("");
  };
  const toggleLive = (): void => setParameters(isLive ? { live: null } : { live: "1", start: null, at: null });
  return (
    <>
      <div class="row">
        <StartControl view={view} />
        <PartitionControl view={view} count={props.partitionCount} />
        <form class="records-search" role="search" aria-label="Records" onSubmit={submit}>
          <Segmented label="Kind of filter" value={mode} options={MODES} onChange={setMode} />
          <input
            type="search"
            data-filter
            class={mode === "cel" ? "mono" : undefined}
            aria-label="Filter"
            placeholder={
              mode === "cel" ? 'value.status == "failed" && value.total > 100' : "Search keys, values and headers"
            }
            value={source}
            maxLength={FILTER_LENGTH_MAX}
            autocomplete="off"
            autocapitalize="off"
            spellcheck={false}
            onInput={(event) => edit(event.currentTarget.value)}
          />
          <Button type="submit" icon={Search} label="Search" />
        </form>
        <Button icon={Radio} isPressed={isLive} onClick={toggleLive}>
          <span class="records-label">Live</span>
        </Button>
      </div>
      {mode === "cel" && <CelHelp />}
    </>
  );
}
