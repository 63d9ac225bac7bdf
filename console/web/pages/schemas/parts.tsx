import "./schemas.css";
import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import { printableLines } from "#base/printable.ts";
import { prettySchema } from "../../../api/schema-text.ts";
import type { SchemaView, SubjectVersion } from "../../../api/schemas.ts";
import { paths } from "../../lib/paths.ts";
import { CopyButton } from "../../ui/code.tsx";
import { Notice } from "../../ui/states.tsx";
import { Name } from "../../ui/values.tsx";

export const REFRESH_MS = 10_000;
export const PARENT = { label: "Schemas", href: paths.schemas };
/** Laying out more text makes the page slow. */
const TEXT_LENGTH_MAX = 256 * 1024;

export function VersionLinks({ versions }: { versions: readonly (SubjectVersion & { name?: string })[] }): VNode {
  if (versions.length === 0) return <span class="muted">None</span>;
  return (
    <ul class="version-links">
      {versions.map(({ name, subject, version }, index) => (
        <li key={index}>
          <Name text={`${subject}, version ${version}`} href={paths.subject(subject, version)} />
          {name !== undefined && name !== subject && (
            <span class="muted">
              {" as "}
              <Name text={name} />
            </span>
          )}
        </li>
      ))}
    </ul>
  );
}

export function SchemaText({ schema }: { schema: SchemaView }): VNode {
  const text = useMemo(() => prettySchema(schema.text), [schema.text]);
  return (
    <>
      {text.length > TEXT_LENGTH_MAX && <Notice>Only the start is shown. A copy has the whole schema.</Notice>}
      <div class="code-block schema-text" role="group" aria-label="Text of the schema">
        <pre>{printableLines(text.slice(0, TEXT_LENGTH_MAX))}</pre>
        <CopyButton text={text} label="Copy the schema" />
      </div>
    </>
  );
}
