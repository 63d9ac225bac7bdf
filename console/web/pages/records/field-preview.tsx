import type { VNode } from "preact";
import { printable } from "#base/printable.ts";
import { bytesText } from "../../../api/format.ts";
import type { FieldView } from "../../../api/records.ts";
import { Badge } from "../../ui/values.tsx";

/** `text` with the occurrences of `marked` highlighted. Both must be printable already. */
export function Marked({ text, marked }: { text: string; marked: string | null }): VNode {
  if (marked === null) return <>{text}</>;
  const pieces = text.split(new RegExp(`(${marked.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")})`, "i"), 201);
  const rest = text.slice(pieces.join("").length);
  return (
    <>
      {pieces.map((piece, at) => (at % 2 === 0 ? piece : <mark key={at}>{piece}</mark>))}
      {rest}
    </>
  );
}

/** A key or value on one line. Null, empty, binary and undecodable cannot be mistaken for any text. */
export function FieldPreview({ field, marked = null }: { field: FieldView; marked?: string | null }): VNode {
  const { kind, text, sizeBytes, isTruncated } = field;
  if (kind === "null" || kind === "empty") return <span class={`field-absent field-${kind}`}>{kind}</span>;
  const cut = isTruncated && <span class="muted">{`… (${bytesText(sizeBytes)})`}</span>;
  if (kind === "text" || kind === "decoded") {
    // Indented JSON would otherwise be mostly escapes.
    const line = /^\s*[[{…]/.test(text) ? text.replace(/\s*\n\s*/g, " ") : text;
    return (
      <bdi class="mono">
        <Marked text={printable(line)} marked={marked} />
        {cut}
      </bdi>
    );
  }
  return (
    <>
      <Badge tone={kind === "binary" ? "plain" : "warning"}>{kind}</Badge>{" "}
      <span class="mono muted" title={field.error && printable(field.error)}>
        {text.replace(/../g, "$& ")}
        {cut}
      </span>
    </>
  );
}
