import { create, type DescMessage, type MessageInitShape, type MessageShape } from "@bufbuild/protobuf";
import * as wkt from "@bufbuild/protobuf/wkt";
import { FieldDescriptorProto_Label as Label, FieldDescriptorProto_Type as Type } from "@bufbuild/protobuf/wkt";
import { checkDepth, reject } from "../limits.ts";
import {
  DESCRIPTORS_MAX,
  FIELD_NUMBER_MAX,
  has,
  INT32_MAX,
  type Kind,
  mapEntryName,
  type Proto,
  scalarName,
} from "./descriptors.ts";
import { escaped } from "./literals.ts";
import { type CustomOption, parseOption, parseScalar } from "./options.ts";
import { Tokens } from "./tokens.ts";

const SCALARS: ReadonlyMap<string, Type> = new Map(
  wkt.FieldDescriptorProto_TypeSchema.values
    .map(({ number }) => [scalarName(number), number] as const)
    .filter(([name]) => !["group", "message", "enum"].includes(name)),
);
const LABELS = new Map([
  ["optional", Label.OPTIONAL],
  ["required", Label.REQUIRED],
  ["repeated", Label.REPEATED],
]);
const EDITIONS = new Map([
  ["2023", wkt.Edition.EDITION_2023],
  ["2024", wkt.Edition.EDITION_2024],
]);
/** The end of a message's range `to max`, until the message's options are known. */
const OPEN_END = Infinity;

interface Span {
  readonly start: number;
  readonly end: number;
}

/** A file whose names are not resolved, and whose definitions are not validated. */
export interface ParsedText {
  readonly proto: wkt.FileDescriptorProto;
  /** The position in the text of each descriptor, and of each import by its name. */
  readonly offsets: ReadonlyMap<object | string, number>;
  readonly customOptions: ReadonlyMap<Proto, readonly CustomOption[]>;
  /** The messages that were derived from `map<key, value>`. */
  readonly impliedEntries: ReadonlySet<wkt.DescriptorProto>;
  /** The text of each declared map entry, and of the label and type of each repeated field. */
  readonly spans: ReadonlyMap<object, Span>;
  readonly hasIrregularLiteral: boolean;
}

/** The file or message that receives definitions. */
interface Scope {
  readonly messages: wkt.DescriptorProto[];
  readonly proto: wkt.FileDescriptorProto | wkt.DescriptorProto;
  readonly depth: number;
}

type Field = wkt.FieldDescriptorProto;

/** Parses proto2, proto3 and editions. A lenient parser skips errors in the statements that decoding does not need. */
export class Parser implements ParsedText {
  readonly proto = create(wkt.FileDescriptorProtoSchema);
  readonly offsets = new Map<object | string, number>();
  readonly customOptions = new Map<Proto, CustomOption[]>();
  readonly impliedEntries = new Set<wkt.DescriptorProto>();
  readonly spans = new Map<object, Span>();
  readonly hasIrregularLiteral: boolean;
  readonly #tokens: Tokens;

  constructor(text: string, options: { isLenient: boolean }) {
    const tokens = (this.#tokens = new Tokens(text, options));
    const scope: Scope = { messages: this.proto.messageType, proto: this.proto, depth: 0 };
    for (let isFirst = true; tokens.next !== ""; isFirst = false) {
      if (tokens.next === "syntax" || tokens.next === "edition") tokens.skippable(() => this.#syntax(isFirst));
      else if (tokens.next === "package") this.#package();
      else if (tokens.next === "import") tokens.skippable(() => this.#import());
      else if (tokens.next === "service") tokens.skippable(() => this.#service());
      else if (!this.#commonStatement("file", this.proto) && !this.#definition(scope)) {
        tokens.failExpecting("a message or an enum");
      }
    }
    this.hasIrregularLiteral = tokens.hasIrregularLiteral;
  }

  #create<Schema extends DescMessage>(schema: Schema, init?: MessageInitShape<Schema>): MessageShape<Schema> {
    if (this.offsets.size >= DESCRIPTORS_MAX) reject(`it has more than ${DESCRIPTORS_MAX} definitions`);
    const proto = create(schema, init);
    this.offsets.set(proto, this.#tokens.offset);
    return proto;
  }

  /** Creates a descriptor whose name is next. */
  #named<Schema extends DescMessage>(schema: Schema): MessageShape<Schema> {
    return Object.assign(this.#create(schema), { name: this.#tokens.word() });
  }

  #syntax(isFirst: boolean): void {
    const tokens = this.#tokens;
    if (!isFirst) tokens.complain(`${tokens.next} must be the first statement`);
    const keyword = tokens.take();
    tokens.expect("=");
    const { offset } = tokens;
    const value = tokens.bytes().toString();
    if (keyword === "edition") {
      this.proto.syntax = "editions";
      this.proto.edition = EDITIONS.get(value) ?? tokens.fail('the edition must be "2023" or "2024"', offset);
    } else if (value === "proto3") this.proto.syntax = value;
    else if (value !== "proto2") tokens.fail('the syntax must be "proto2" or "proto3"', offset);
    tokens.endStatement();
  }

  #package(): void {
    const tokens = this.#tokens;
    if (has(this.proto, "package")) tokens.complain("a file must have only one package");
    tokens.take();
    this.offsets.set(this.proto, tokens.offset);
    this.proto.package = tokens.qualifiedName();
    tokens.endStatement();
  }

  #import(): void {
    const [tokens, file] = [this.#tokens, this.proto];
    tokens.take();
    const modifier = ["public", "weak", "option"].find((word) => tokens.accept(word));
    const { offset } = tokens;
    const name = tokens.bytes().toString();
    this.offsets.set(name, offset);
    if (modifier === "public") file.publicDependency.push(file.dependency.length);
    if (modifier === "weak") file.weakDependency.push(file.dependency.length);
    if (modifier !== "option" && file.optionDependency.length > 0)
      tokens.complain("option imports must be last", offset);
    (modifier === "option" ? file.optionDependency : file.dependency).push(name);
    tokens.expect(";");
  }

  /** Parses an empty statement or an option, if one is next. */
  #commonStatement(kind: Kind, proto: Proto): boolean {
    const tokens = this.#tokens;
    if (kind === "oneof" && tokens.next === ";") tokens.complain("a oneof must not have an empty statement");
    if (!tokens.accept("option")) return tokens.accept(";");
    tokens.skippable(() => {
      this.#option(kind, proto);
      tokens.expect(";");
    });
    return true;
  }

  #option(kind: Kind, proto: Proto): void {
    const custom = parseOption(this.#tokens, kind, proto);
    if (custom === null) return;
    if (!this.customOptions.has(proto)) this.customOptions.set(proto, []);
    this.customOptions.get(proto)!.push(custom);
  }

  /** Parses the options in brackets, if there are any. */
  #optionList(parseOne: () => void): void {
    const tokens = this.#tokens;
    if (!tokens.accept("[")) return;
    const ends = [",", "]"];
    const parseUpToEnd = (): void => {
      parseOne();
      if (!ends.includes(tokens.next)) tokens.failExpecting('"," or "]"');
    };
    do tokens.skippable(parseUpToEnd, ends);
    while (tokens.take() === ",");
  }

  #block(kind: Kind, proto: Proto, parseStatement: () => void): void {
    this.#tokens.expect("{");
    while (!this.#tokens.accept("}")) if (!this.#commonStatement(kind, proto)) parseStatement();
  }

  /** Parses a message, an enum or extensions, if one of them is next. */
  #definition(scope: Scope): boolean {
    const tokens = this.#tokens;
    const start = tokens.offset;
    let visibility: wkt.SymbolVisibility | null = null;
    // Before edition 2024, these modifiers are ordinary names.
    if ((tokens.next === "export" || tokens.next === "local") && ["message", "enum"].includes(tokens.peek())) {
      visibility = wkt.SymbolVisibility[tokens.take() === "export" ? "VISIBILITY_EXPORT" : "VISIBILITY_LOCAL"];
    }
    let type: wkt.DescriptorProto | wkt.EnumDescriptorProto | null = null;
    if (tokens.accept("message")) type = this.#message(this.#named(wkt.DescriptorProtoSchema), scope, start);
    else if (tokens.accept("enum")) type = this.#enum(scope);
    else if (tokens.accept("extend")) tokens.skippable(() => this.#extend(scope));
    else return false;
    if (type !== null && visibility !== null) type.visibility = visibility;
    return true;
  }

  #message(message: wkt.DescriptorProto, parent: Scope, start: number): wkt.DescriptorProto {
    const tokens = this.#tokens;
    const scope: Scope = { messages: message.nestedType, proto: message, depth: parent.depth + 1 };
    checkDepth(scope.depth);
    parent.messages.push(message);
    this.#block("message", message, () => {
      if (tokens.accept("reserved")) tokens.skippable(() => this.#reserved(message));
      else if (tokens.accept("extensions")) tokens.skippable(() => this.#extensionRanges(message));
      else if (tokens.accept("oneof")) this.#oneof(message, scope);
      else if (!this.#definition(scope)) message.field.push(this.#field(scope, {}));
    });
    const openEnd = message.options?.messageSetWireFormat === true ? INT32_MAX : FIELD_NUMBER_MAX + 1;
    for (const range of [...message.reservedRange, ...message.extensionRange]) {
      if (range.end === OPEN_END) range.end = openEnd;
    }
    if (message.options?.mapEntry === true) this.spans.set(message, { start, end: tokens.offset });
    addSyntheticOneofs(message);
    return message;
  }

  #oneof(message: wkt.DescriptorProto, scope: Scope): void {
    const oneof = this.#named(wkt.OneofDescriptorProtoSchema);
    const oneofIndex = message.oneofDecl.push(oneof) - 1;
    this.#block("oneof", oneof, () => message.field.push(this.#field(scope, { oneofIndex })));
  }

  #extend(scope: Scope): void {
    const extendee = this.#tokens.qualifiedName();
    this.#tokens.expect("{");
    do scope.proto.extension.push(this.#field(scope, { extendee }));
    while (!this.#tokens.accept("}"));
  }

  #field(scope: Scope, place: { oneofIndex?: number; extendee?: string }): Field {
    const [tokens, { syntax }] = [this.#tokens, this.proto];
    const field = this.#create(wkt.FieldDescriptorProtoSchema, place);
    const start = tokens.offset;
    const label = LABELS.get(tokens.next);
    const isInOneof = place.oneofIndex !== undefined;
    if (label !== undefined) {
      if (isInOneof) tokens.complain("a field in a oneof must not have a label");
      if (syntax === "editions" && label === Label.OPTIONAL) tokens.complain("editions have no label optional");
      if (syntax === "proto3" && label === Label.OPTIONAL && !isInOneof) field.proto3Optional = true;
      tokens.take();
    }
    field.label = label ?? Label.OPTIONAL;
    if (tokens.next === "map" && tokens.peek() === "<") {
      if (label !== undefined || isInOneof) tokens.complain("a map must not have a label or be in a oneof");
      return this.#mapField(field, scope);
    }
    if (label === undefined && syntax === "" && !isInOneof) {
      tokens.complain('a proto2 field must be optional, required or repeated; for proto3, add syntax = "proto3";');
    }
    this.#fieldType(field);
    if (label === Label.REPEATED) this.spans.set(field, { start, end: tokens.offset });
    this.#fieldRest(field);
    if (field.typeName === "group" && tokens.next === "{") {
      if (!/^[A-Z]/.test(field.name)) tokens.complain("a group's name must start with a capital letter");
      Object.assign(field, { type: Type.GROUP, typeName: field.name, name: field.name.toLowerCase() });
      this.#message(this.#create(wkt.DescriptorProtoSchema, { name: field.typeName }), scope, start);
    } else tokens.expect(";");
    return field;
  }

  #fieldType(field: Field): void {
    const name = this.#tokens.qualifiedName();
    if (SCALARS.has(name)) field.type = SCALARS.get(name)!;
    else field.typeName = name;
  }

  /** `name = number [options]` */
  #fieldRest(field: Field): void {
    const tokens = this.#tokens;
    field.name = tokens.word();
    tokens.expect("=");
    field.number = tokens.int32();
    this.#optionList(() => {
      // These two are written as options, but are stored in the field.
      const key = tokens.next === "default" ? "defaultValue" : tokens.next === "json_name" ? "jsonName" : null;
      if (key === null) return this.#option("field", field);
      if (has(field, key)) tokens.fail(`the option ${tokens.next} is set twice`);
      tokens.take();
      tokens.expect("=");
      if (key === "jsonName" || field.type === Type.STRING) field[key] = tokens.bytes().toString();
      else field[key] = field.type === Type.BYTES ? escaped(tokens.bytesDefault()) : parseScalar(tokens);
    });
  }

  /** A map is a repeated message with the fields `key` and `value`. */
  #mapField(field: Field, scope: Scope): Field {
    const tokens = this.#tokens;
    tokens.take();
    const members = ["key", "value"].map((name, index) => {
      tokens.expect(index === 0 ? "<" : ",");
      const member = this.#create(wkt.FieldDescriptorProtoSchema, { name, number: index + 1, label: Label.OPTIONAL });
      this.#fieldType(member);
      return member;
    });
    tokens.expect(">");
    const entry = this.#create(wkt.DescriptorProtoSchema, { field: members, options: { mapEntry: true } });
    this.#fieldRest(field);
    tokens.expect(";");
    const features = field.options?.features;
    if (features !== undefined)
      for (const member of members) member.options = create(wkt.FieldOptionsSchema, { features });
    field.label = Label.REPEATED;
    field.typeName = entry.name = mapEntryName(field.name);
    scope.messages.push(entry);
    this.impliedEntries.add(entry);
    return field;
  }

  /** The range's end is inclusive in an enum, and exclusive in a message. */
  #range<Range extends { start: number; end: number }>(range: Range, { isInEnum }: { isInEnum: boolean }): Range {
    const tokens = this.#tokens;
    range.start = tokens.int32();
    let last = range.start;
    if (tokens.accept("to")) last = tokens.accept("max") ? OPEN_END : tokens.int32();
    range.end = isInEnum ? Math.min(last, INT32_MAX) : last + 1;
    return range;
  }

  #reserved(type: wkt.DescriptorProto | wkt.EnumDescriptorProto): void {
    const tokens = this.#tokens;
    const isNames = !/^[\d-]/.test(tokens.next);
    do {
      if (isNames) type.reservedName.push(this.proto.syntax === "editions" ? tokens.word() : tokens.bytes().toString());
      else if ("value" in type) {
        const range = this.#create(wkt.EnumDescriptorProto_EnumReservedRangeSchema);
        type.reservedRange.push(this.#range(range, { isInEnum: true }));
      } else {
        type.reservedRange.push(
          this.#range(this.#create(wkt.DescriptorProto_ReservedRangeSchema), { isInEnum: false }),
        );
      }
    } while (tokens.accept(","));
    tokens.expect(";");
  }

  #extensionRanges(message: wkt.DescriptorProto): void {
    const ranges: wkt.DescriptorProto_ExtensionRange[] = [];
    do ranges.push(this.#range(this.#create(wkt.DescriptorProto_ExtensionRangeSchema), { isInEnum: false }));
    while (this.#tokens.accept(","));
    this.#optionList(() => this.#option("extension range", ranges[0]!));
    this.#tokens.expect(";");
    const { options } = ranges[0]!;
    for (const range of ranges) message.extensionRange.push(Object.assign(range, options && { options }));
  }

  #enum(scope: Scope): wkt.EnumDescriptorProto {
    const tokens = this.#tokens;
    const type = this.#named(wkt.EnumDescriptorProtoSchema);
    scope.proto.enumType.push(type);
    this.#block("enum", type, () => {
      if (tokens.accept("reserved")) return tokens.skippable(() => this.#reserved(type));
      const value = this.#named(wkt.EnumValueDescriptorProtoSchema);
      type.value.push(value);
      tokens.expect("=");
      value.number = tokens.int32();
      this.#optionList(() => this.#option("enum value", value));
      tokens.endStatement();
    });
    return type;
  }

  #service(): void {
    const tokens = this.#tokens;
    tokens.take();
    const service = this.#named(wkt.ServiceDescriptorProtoSchema);
    this.proto.service.push(service);
    this.#block("service", service, () => {
      tokens.expect("rpc");
      const method = this.#named(wkt.MethodDescriptorProtoSchema);
      service.method.push(method);
      tokens.expect("(");
      if (tokens.accept("stream")) method.clientStreaming = true;
      method.inputType = tokens.qualifiedName();
      for (const token of [")", "returns", "("]) tokens.expect(token);
      if (tokens.accept("stream")) method.serverStreaming = true;
      method.outputType = tokens.qualifiedName();
      tokens.expect(")");
      if (!tokens.accept(";")) this.#block("method", method, () => tokens.failExpecting("an option"));
    });
  }
}

/** Each proto3 field with the label `optional` gets a oneof, with the name that protoc chooses. */
export function addSyntheticOneofs(message: wkt.DescriptorProto): void {
  const names = new Set([...message.field, ...message.oneofDecl].map(({ name }) => name));
  for (const field of message.field) {
    if (!field.proto3Optional) continue;
    let name = field.name.startsWith("_") ? field.name : `_${field.name}`;
    // A repeated field name is invalid, and would make the search quadratic.
    for (let attempts = 0; names.has(name) && attempts < 100; attempts++) name = `X${name}`;
    names.add(name);
    field.oneofIndex = message.oneofDecl.push(create(wkt.OneofDescriptorProtoSchema, { name })) - 1;
  }
}
