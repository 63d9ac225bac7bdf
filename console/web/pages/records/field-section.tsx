import { Download, ListFilter } from "lucide-preact";
import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import { printable, printableLines } from "#base/printable.ts";
import type { InputOf } from "../../../api/api.ts";
import { bytesText, capitalized } from "../../../api/format.ts";
import { jsonTree } from "../../../api/json-tree.ts";
import type { FieldDetail } from "../../../api/records.ts";
import { paths } from "../../lib/paths.ts";
import { follow } from "../../lib/server.ts";
import { currentSession } from "../../lib/session.ts";
import { useAction } from "../../lib/use-call.ts";
import { Button } from "../../ui/button.tsx";
import { CopyButton } from "../../ui/code.tsx";
import { Segmented } from "../../ui/fields.tsx";
import { Notice, ProblemNotice } from "../../ui/states.tsx";
import { celString } from "./cel-text.ts";
import { FieldPreview, Marked } from "./field-preview.tsx";
import { type FieldActions, JsonView } from "./json-view.tsx";
import { saveFile } from "./save-file.ts";
import { positionText } from "./view.ts";

type Form = "tree" | "text" | "hex";
type Part = InputOf<"records.download">;

const FORM_LABELS = { tree: "Tree", text: "Text", hex: "Hex" } as const;
/** Laying out more text makes the panel slow. */
const TEXT_LENGTH_MAX = 64 * 1024;
const FILTERED_LENGTH_MAX = 500;

/** Eight bytes a line, which fits the panel: position, bytes, and those that are printable ASCII. */
function hexDump(hex: string): string {
  const lines = (hex.match(/.{1,16}/g) ?? []).map((digits, line) => {
    const bytes = digits.match(/../g) ?? [];
    const characters = bytes.map((byte) => Number.parseInt(byte, 16)).map((at) => (at >= 32 && at < 127 ? at : 46));
    const position = (line * 8).toString(16).padStart(4, "0");
    return `${position}  ${bytes.join(" ").padEnd(23)}  ${String.fromCharCode(...characters)}`;
  });
  return lines.join("\n");
}

async function download(part: Part): Promise<void> {
  const pieces: BlobPart[] = [];
  const onEvent = ({ base64 }: { base64: string }): void => {
    const text = atob(base64);
    const bytes = new Uint8Array(text.length);
    for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
    pieces.push(bytes);
  };
  await follow("records.download", part, { signal: new AbortController().signal, onEvent });
  saveFile(`${part.topic}-${part.partition}-${part.offset}-${part.part}.bin`, pieces);
}

/** The panel keeps its sections for the next record, so a problem is returned only for the record that had it. */
function useDownload(part: Part) {
  const { run, isBusy, problem } = useAction();
  const [startedFor, setStartedFor] = useState<string | null>(null);
  const start = (): void => {
    setStartedFor(positionText(part));
    run(() => download(part));
  };
  return { start, isBusy, problem: startedFor === positionText(part) ? problem : null };
}

function SchemaNote({ schema, part }: { schema: NonNullable<FieldDetail["schema"]>; part: Part }): VNode {
  const text = printable(`${schema.format}, schema ${schema.id}${schema.name ? `: ${schema.name}` : ""}`);
  // The Schemas page shows only the built-in registry, in which an external registry's id names another schema.
  if (currentSession().hasRegistry) return <p class="muted">{text}</p>;
  return (
    <p>
      <a href={paths.schema({ id: schema.id, subject: `${part.topic}-${part.part}` })}>{text}</a>
    </p>
  );
}

function FieldNotes({ field, part }: { field: FieldDetail; part: Part }): VNode {
  const { schema, error, unusedSchemaId, plainReason } = field;
  return (
    <>
      {schema !== undefined && <SchemaNote schema={schema} part={part} />}
      {plainReason !== null && (
        <Notice>
          {printable(`These bytes look like they have a schema id, but are shown as stored: ${plainReason}`)}
        </Notice>
      )}
      {error !== undefined && <Notice tone="warning">{printable(capitalized(error))}</Notice>}
      {unusedSchemaId !== null && (
        <Notice>
          These bytes may be encoded with schema {unusedSchemaId}. Start the console with a schema registry to decode
          them.
        </Notice>
      )}
    </>
  );
}

/** The key or the value of the open record. */
export function FieldSection(props: { field: FieldDetail; part: Part; actions: FieldActions }): VNode {
  const { field, part, actions } = props;
  const { kind, text, hex, sizeBytes } = field;
  const isText = kind === "text" || kind === "decoded";
  const isJson = kind === "decoded" || (kind === "text" && /^\s*[[{]/.test(text));
  const tree = useMemo(() => (isJson && !field.isTruncated ? jsonTree(text) : null), [field]);
  const forms: Form[] = [...(tree === null ? [] : ["tree" as const]), ...(isText ? ["text" as const] : []), "hex"];
  const [chosen, choose] = useState<Form | null>(null);
  const form = forms.find((one) => one === chosen) ?? forms[0]!;
  const saving = useDownload(part);
  const name = part.part === "key" ? "Key" : "Value";
  if (kind === "null" || kind === "empty") {
    return (
      <div class="row">
        <h3>{name}</h3>
        <FieldPreview field={field} />
      </div>
    );
  }
  const isCut = form === "hex" ? hex.length < 2 * sizeBytes : form === "text" && text.length > TEXT_LENGTH_MAX;
  const canFilter = kind === "text" && tree === null && text.length <= FILTERED_LENGTH_MAX;
  const filter = (): void => actions.onFilter(`${part.part} == ${celString(text)}`);
  const shown = form === "hex" ? hexDump(hex) : printableLines(text.slice(0, TEXT_LENGTH_MAX));
  const isWhole = form === "hex" ? !isCut : !field.isTruncated;
  return (
    <div class="record-field">
      <div class="row">
        <h3>{name}</h3>
        <span class="muted number">{bytesText(sizeBytes)}</span>
        <div class="row push record-field-tools">
          {canFilter && (
            <Button kind="quiet" icon={ListFilter} label={`Filter by this ${part.part}`} onClick={filter} />
          )}
          {isWhole && <CopyButton text={form === "hex" ? hex : text} label={`Copy the ${part.part}`} />}
          <Button
            kind="quiet"
            icon={Download}
            label={`Download the ${part.part}`}
            isDisabled={saving.isBusy}
            onClick={saving.start}
          />
          {forms.length > 1 && (
            <Segmented
              label={`Form of the ${part.part}`}
              value={form}
              options={forms.map((one) => [one, FORM_LABELS[one]] as const)}
              onChange={choose}
            />
          )}
        </div>
      </div>
      {saving.problem !== null && <ProblemNotice problem={saving.problem} />}
      <FieldNotes field={field} part={part} />
      {(isCut || !isWhole) && <Notice>{`Only the start is shown. Download all ${bytesText(sizeBytes)}.`}</Notice>}
      <div class="record-content" role="group" aria-label={name} tabIndex={0}>
        {form === "tree" && tree !== null ? (
          <JsonView key={positionText(part)} root={tree} part={part.part} actions={actions} />
        ) : (
          <pre>
            <Marked text={shown} marked={form === "hex" ? null : actions.marked} />
          </pre>
        )}
      </div>
    </div>
  );
}
