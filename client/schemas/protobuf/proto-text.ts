import { checkDepth } from "#schemas/limits.ts";
import type { EnumDefinition, FieldDefinition, MessageDefinition, ProtoFile } from "./proto-file.ts";
import { Tokens } from "./proto-tokens.ts";

interface Scope {
  readonly messages: MessageDefinition[];
  readonly enums: EnumDefinition[];
  readonly depth: number;
}

interface Body extends Scope {
  readonly fields: FieldDefinition[];
  readonly mapEntries: MessageDefinition[];
}

/** Parses proto2, proto3 and editions. Services, extensions and the options that change no value are skipped. */
export function parseProtoText(text: string): ProtoFile {
  const parser = new Parser(text, { isImplicit: false });
  const file = parser.file();
  // The option also applies to the messages before it.
  return parser.hasImplicitOption ? new Parser(text, { isImplicit: true }).file() : file;
}

/** Whether the options select implicit presence; undefined if they do not set the feature. */
function isImplicitIn(options: string): boolean | undefined {
  const [, presence] = /(?:^|[[,])features(?:\.|=\{[^}]{0,500}?)field_presence[=:](\w+)/.exec(options) ?? [];
  return presence?.startsWith("IMPLICIT");
}

class Parser {
  hasImplicitOption = false;
  readonly #tokens: Tokens;
  /** The presence of a field that has neither a label nor an option. */
  #isImplicit: boolean;

  constructor(text: string, { isImplicit }: { isImplicit: boolean }) {
    this.#tokens = new Tokens(text);
    this.#isImplicit = isImplicit;
  }

  file(): ProtoFile {
    const tokens = this.#tokens;
    const scope: Scope = { messages: [], enums: [], depth: 0 };
    let packageName = "";
    const publicImports: string[] = [];
    while (tokens.next !== "") {
      if (tokens.accept("syntax")) {
        tokens.expect("=");
        this.#isImplicit = tokens.take().slice(1, -1) === "proto3";
      } else if (tokens.accept("package")) packageName = tokens.dottedName();
      else if (tokens.accept("option")) {
        if (isImplicitIn(tokens.skipped("skipStatement")) === true) this.hasImplicitOption = true;
      } else if (tokens.accept("import")) {
        if (tokens.accept("public")) publicImports.push(tokens.take().slice(1, -1));
        tokens.skipStatement();
      } else if ([";", "edition", "service", "extend"].includes(tokens.next)) tokens.skipStatement();
      else if (!this.#definition(scope)) tokens.fail("expected a message or an enum");
    }
    return { packageName, publicImports, messages: scope.messages, enums: scope.enums };
  }

  /** Parses a message or an enum, if one is next. */
  #definition(scope: Scope): boolean {
    const tokens = this.#tokens;
    if (tokens.next === "export" || tokens.next === "local") {
      // Edition 2024 has these modifiers. Before it, they are ordinary names of packages.
      if (tokens.isFollowedBy(/\s+(?:message|enum)\s/y)) tokens.take();
    }
    if (tokens.accept("message")) scope.messages.push(this.#message(tokens.word(), scope.depth + 1));
    else if (tokens.accept("enum")) scope.enums.push(this.#enum(tokens.word()));
    else return false;
    return true;
  }

  #message(name: string, depth: number): MessageDefinition {
    checkDepth(depth);
    const tokens = this.#tokens;
    const body: Body = { messages: [], enums: [], fields: [], mapEntries: [], depth };
    let isMapEntry = false;
    tokens.expect("{");
    while (!tokens.accept("}")) {
      if (tokens.accept("option")) {
        if (tokens.accept("map_entry") && tokens.accept("=")) isMapEntry = tokens.accept("true");
        tokens.skipStatement();
      } else if ([";", "reserved", "extensions", "extend"].includes(tokens.next)) tokens.skipStatement();
      else if (tokens.accept("oneof")) this.#oneof(body);
      else if (!this.#definition(body)) this.#field(body, null);
    }
    // Confluent's message indexes count only the messages that the text declares.
    const messages = [...body.messages, ...body.mapEntries];
    return { name, fields: body.fields, messages, enums: body.enums, isMapEntry };
  }

  #oneof(body: Body): void {
    const tokens = this.#tokens;
    const name = tokens.word();
    tokens.expect("{");
    while (!tokens.accept("}")) {
      if (tokens.next === ";" || tokens.next === "option") tokens.skipStatement();
      else this.#field(body, name);
    }
  }

  #field(body: Body, oneof: string | null): void {
    const tokens = this.#tokens;
    let label: FieldDefinition["label"] | null = oneof === null ? null : "optional";
    if (tokens.accept("repeated")) label = "repeated";
    else if (tokens.accept("optional") || tokens.accept("required")) label = "optional";
    const type = tokens.dottedName();
    if (type === "map" && tokens.accept("<")) return this.#mapField(body);
    const { name, number, options } = this.#numberedName();
    label ??= (isImplicitIn(options) ?? this.#isImplicit) ? "implicit" : "optional";
    if (type === "group" && tokens.next === "{") {
      body.messages.push(this.#message(name, body.depth + 1));
      body.fields.push({ name: name.toLowerCase(), number, type: name, label, oneof });
    } else {
      tokens.expect(";");
      body.fields.push({ name, number, type, label, oneof });
    }
  }

  /** A map is encoded as a repeated message with the fields `key` and `value`. */
  #mapField(body: Body): void {
    const tokens = this.#tokens;
    const key: FieldDefinition = { name: "key", number: 1, type: tokens.word(), label: "implicit", oneof: null };
    tokens.expect(",");
    const value = { ...key, name: "value", number: 2, type: tokens.dottedName() };
    tokens.expect(">");
    const { name, number } = this.#numberedName();
    tokens.expect(";");
    // No declared message can have this name.
    const type = `${name}<entry>`;
    body.mapEntries.push({ name: type, fields: [key, value], messages: [], enums: [], isMapEntry: true });
    body.fields.push({ name, number, type, label: "repeated", oneof: null });
  }

  #enum(name: string): EnumDefinition {
    const tokens = this.#tokens;
    const values: [number, string][] = [];
    tokens.expect("{");
    while (!tokens.accept("}")) {
      if ([";", "option", "reserved"].includes(tokens.next)) tokens.skipStatement();
      else {
        const value = this.#numberedName();
        values.push([value.number, value.name]);
      }
    }
    return { name, values };
  }

  /** `name = number [options]` */
  #numberedName(): { readonly name: string; readonly number: number; readonly options: string } {
    const name = this.#tokens.word();
    this.#tokens.expect("=");
    const number = this.#tokens.integer();
    return { name, number, options: this.#tokens.skipped("skipOptions") };
  }
}
