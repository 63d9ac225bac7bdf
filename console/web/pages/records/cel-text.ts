/* CEL for what the user has clicked on. */
import { type JsonNode, plainText } from "../../../api/json-tree.ts";
import type { FieldPath, RecordDetail, RecordFilter } from "../../../api/records.ts";

const RESERVED = new Set(
  (
    "true false null in as break const continue else for function if import let loop package namespace return var " +
    "void while"
  ).split(" "),
);

/** CEL has JSON's escapes for strings. */
export const celString = (text: string): string => JSON.stringify(text.toWellFormed());

export function celPath([part, ...steps]: FieldPath): string {
  const stepText = (step: string | number): string => {
    if (typeof step === "number") return `[${step}]`;
    return /^[a-z_]\w*$/i.test(step) && !RESERVED.has(step) ? `.${step}` : `[${celString(step)}]`;
  };
  return part + steps.map(stepText).join("");
}

/** The literal that equals a JSON string, number, boolean or null. */
export function celLiteral(node: JsonNode): string {
  if (node.kind === "string") return celString(plainText(node));
  if (!/^-?\d+$/.test(node.source)) return node.source;
  const value = BigInt(node.source);
  if (BigInt.asIntN(64, value) === value) return node.source;
  return `${node.source}${BigInt.asUintN(64, value) === value ? "u" : ".0"}`;
}

/** Matches a header of `record`. `headers` has only the last value of a name that is, or may be, repeated. */
export function headerCondition(
  { headers, headerCount }: Pick<RecordDetail, "headers" | "headerCount">,
  { name, text }: { name: string; text: string },
): string {
  const isSingle = headerCount === headers.length && headers.filter((one) => one.name === name).length === 1;
  const [index, literal] = [`[${celString(name)}]`, celString(text)];
  return isSingle ? `headers${index} == ${literal}` : `${literal} in headerValues${index}`;
}

/** A condition narrows a CEL filter, and replaces a text. */
export function narrowed(filter: RecordFilter | null, condition: string): string {
  if (filter?.kind !== "cel" || filter.source === condition) return condition;
  return `${/\|\||\?/.test(filter.source) ? `(${filter.source})` : filter.source} && ${condition}`;
}
