/** A JSON value with its exact text. Unlike `JSON.parse`, it keeps all digits, the order of fields, and duplicates. */
export interface JsonNode {
  readonly kind: "object" | "array" | "string" | "number" | "literal";
  readonly source: string;
  readonly children: readonly { readonly name: string | number; readonly node: JsonNode }[];
}

const DEPTH_MAX = 64;
/** Commas and colons are skipped like white space, because the text is known to be valid. */
const TOKEN = /[\s,:]*("[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[^\s,\]}]+)/y;

/** Null if the text is not JSON, or is nested more than 64 levels deep. */
export function jsonTree(text: string): JsonNode | null {
  let at = 0;
  const nextToken = (): string => {
    TOKEN.lastIndex = at;
    const token = TOKEN.exec(text)![1]!;
    at = TOKEN.lastIndex;
    return token;
  };
  const nodeOf = (first: string, depth: number): JsonNode => {
    if (first !== "{" && first !== "[") return { kind: scalarKind(first), source: first, children: [] };
    if (depth === DEPTH_MAX) throw new RangeError("nested too deeply");
    const from = at - 1;
    const children: { name: string | number; node: JsonNode }[] = [];
    for (let token = nextToken(); token !== "}" && token !== "]"; token = nextToken()) {
      const name = first === "{" ? (JSON.parse(token) as string) : children.length;
      children.push({ name, node: nodeOf(first === "{" ? nextToken() : token, depth + 1) });
    }
    return { kind: first === "{" ? "object" : "array", source: text.slice(from, at), children };
  };
  try {
    JSON.parse(text);
    return nodeOf(nextToken(), 0);
  } catch {
    return null;
  }
}

const scalarKind = (token: string): JsonNode["kind"] =>
  token.startsWith('"') ? "string" : /^[tfn]/.test(token) ? "literal" : "number";

/** Of duplicate fields the last one counts, as in most parsers. */
export function nodeAt(root: JsonNode | null, path: readonly (string | number)[]): JsonNode | null {
  let node = root;
  for (const step of path) node = node?.children.findLast(({ name }) => name === step)?.node ?? null;
  return node;
}

/** A string without its quotes and escapes; any other value as it is written. */
export const plainText = ({ kind, source }: JsonNode): string =>
  kind === "string" ? (JSON.parse(source) as string) : source;
