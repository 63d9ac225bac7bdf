import { type JsonNode, jsonTree } from "./json-tree.ts";

/** A value without nested values stays on one line up to this length, so that a field is usually one line. */
const INLINE_LENGTH_MAX = 100;
/** Indentation can make a text a hundred times as long. */
const INDENTED_LENGTH_MAX = 4 * 1024 * 1024;

/** A schema as people read it. JSON is indented, and keeps its digits and its order. Protobuf keeps its layout. */
export function prettySchema(text: string): string {
  const tree = /^\s*[[{]/.test(text) ? jsonTree(text) : null;
  const lines: string[] = [];
  let length = 0;
  const write = (node: JsonNode, { indent, label, comma }: Record<"indent" | "label" | "comma", string>): void => {
    if (length > INDENTED_LENGTH_MAX) return;
    const add = (line: string): void => {
      length += indent.length + line.length;
      lines.push(indent + line);
    };
    const isRootObject = indent === "" && node.kind === "object";
    if (node.children.length === 0 || (!isRootObject && isShort(node))) return add(label + inline(node) + comma);
    add(label + node.source[0]);
    for (const [at, child] of node.children.entries()) {
      const isLast = at === node.children.length - 1;
      write(child.node, { indent: `${indent}  `, label: labelOf(child.name), comma: isLast ? "" : "," });
    }
    add(node.source.at(-1) + comma);
  };
  if (tree !== null) write(tree, { indent: "", label: "", comma: "" });
  return tree === null || length > INDENTED_LENGTH_MAX ? text.replaceAll("\r\n", "\n").trimEnd() : lines.join("\n");
}

const labelOf = (name: string | number): string => (typeof name === "string" ? `${JSON.stringify(name)}: ` : "");

const hasObject = ({ children }: JsonNode): boolean =>
  children.some(({ node }) => node.kind === "object" || hasObject(node));

const isShort = (node: JsonNode): boolean => node.source.length <= INLINE_LENGTH_MAX && !hasObject(node);

function inline({ kind, source, children }: JsonNode): string {
  if (kind !== "object" && kind !== "array") return source;
  return source[0] + children.map(({ name, node }) => labelOf(name) + inline(node)).join(", ") + source.at(-1);
}
