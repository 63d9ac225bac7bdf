import { create, createRegistry, type DescField, type DescMessage, ScalarType } from "@bufbuild/protobuf";
import { fromText } from "@bufbuild/protobuf/txtpb";
import * as wkt from "@bufbuild/protobuf/wkt";
import { checkDepth } from "../limits.ts";
import { IDENTIFIER, type Kind, OPTIONS, type Proto } from "./descriptors.ts";
import { escaped, isNumber } from "./literals.ts";
import type { Tokens } from "./tokens.ts";

/** An option that descriptor.proto does not define. Its value is kept as text, and is not checked against a type. */
export interface CustomOption {
  /** As it was written. An extension's name has parentheses. */
  readonly name: string;
  /** The full name of the message that the extension must extend. */
  readonly extendee: string;
  /** The rest of the option's name and its value, without optional punctuation. */
  readonly assignment: string;
  /** Confluent's registry accepts a list as the value, but protoc does not. */
  readonly isList: boolean;
  readonly offset: number;
}

type Values = Record<string, unknown>;

/** Parses `name = value`. Sets a standard option in `proto`, and returns a custom one. */
export function parseOption(tokens: Tokens, kind: Kind, proto: Proto): CustomOption | null {
  const { offset } = tokens;
  const path: DescField[] = [];
  let type: DescMessage = OPTIONS[kind];
  for (;;) {
    const field = type.fields.find(({ name }) => name === tokens.next && name !== "uninterpreted_option");
    if (field === undefined) return parseCustomOption(tokens, { extendee: `.${type.typeName}`, offset });
    tokens.take();
    path.push(field);
    if (field.fieldKind !== "message" || !tokens.accept(".")) break;
    type = field.message;
  }
  tokens.expect("=");
  const field = path.pop()!;
  const value = parseStandardValue(tokens, field);
  let values = ((proto as Values)["options"] ??= create(OPTIONS[kind])) as Values;
  for (const { localName, message } of path) values = (values[localName] ??= create(message!)) as Values;
  if (field.fieldKind === "list") (values[field.localName] as unknown[]).push(value);
  else {
    if (Object.hasOwn(values, field.localName)) tokens.complain(`the option ${field.name} is set twice`, offset);
    values[field.localName] = value;
  }
  return null;
}

function parseStandardValue(tokens: Tokens, field: DescField): unknown {
  if (field.scalar === ScalarType.STRING) return tokens.bytes().toString();
  if (field.message === undefined) {
    const values = new Map<string, unknown>(field.enum?.values.map(({ name, number }) => [name, number]));
    if (field.enum === undefined) values.set("true", true).set("false", false);
    if (!values.has(tokens.next)) tokens.failExpecting([...values.keys()].join(" or "));
    return values.get(tokens.take());
  }
  const { offset } = tokens;
  const text = parseAggregate(tokens, "{}").slice(1, -1).join(" ");
  const { file_google_protobuf_cpp_features: cpp, file_google_protobuf_go_features: go } = wkt;
  try {
    return fromText(field.message, text, { registry: createRegistry(cpp, go, wkt.file_google_protobuf_java_features) });
  } catch (error) {
    return tokens.fail(`the option ${field.name} is invalid: ${(error as Error).message}`, offset);
  }
}

function parseCustomOption(tokens: Tokens, start: Pick<CustomOption, "extendee" | "offset">): CustomOption {
  const part = (): string => {
    if (!tokens.accept("(")) return tokens.word();
    const name = tokens.dottedName();
    tokens.expect(")");
    return `(${name})`;
  };
  const name = part();
  const parts: string[] = [];
  while (tokens.accept(".")) parts.push(part());
  tokens.expect("=");
  parts.push("=");
  const isList = tokens.next === "[";
  const value = isList || tokens.next === "{" ? parseAggregate(tokens, isList ? "[]" : "{}") : [parseScalar(tokens)];
  const assignment = parts.concat(value.filter((token) => !",;:".includes(token))).join(" ");
  return { ...start, name, assignment, isList };
}

/** A string in a normalized spelling, or a name or a number with its sign. */
export function parseScalar(tokens: Tokens): string {
  if (tokens.isAtString) return `"${escaped(tokens.bytes())}"`;
  const sign = tokens.accept("-") ? "-" : "";
  if (!IDENTIFIER.test(tokens.next) && !isNumber(tokens.next)) tokens.failExpecting("a value");
  return sign + tokens.take();
}

/** The tokens of a message or a list in text format, with its brackets. */
function parseAggregate(tokens: Tokens, brackets: "{}" | "[]"): string[] {
  const [open, close] = [brackets.charAt(0), brackets.charAt(1)];
  tokens.expect(open);
  const parts = [open];
  for (let depth = 1; depth > 0; checkDepth(depth)) {
    if (tokens.next === open) depth++;
    else if (tokens.next === close) depth--;
    parts.push(tokens.isAtString ? parseScalar(tokens) : tokens.take());
  }
  return parts;
}
