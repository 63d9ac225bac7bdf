import { below, type Random } from "../../../base/random.ts";

const SYNTAXES = ['syntax = "proto2";', 'syntax = "proto3";', 'edition = "2023";', 'edition = "2024";'];
const KEYS = "int32 uint32 sint32 int64 uint64 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string".split(" ");
const DEFAULTS: Readonly<Record<string, readonly string[]>> = {
  int32: ["0", "-0", "-2147483648", "017"],
  fixed64: ["0xFFFFFFFFFFFFFFFF", "1"],
  float: ["1.5", "-0", "1e-7", "3.4e39", "123456789", ".1", "inf", "0x10"],
  double: ["1e21", "0.0001", "1e-5", "123456789012345678", "5.", "-nan", "2.5E+3"],
  bool: ["true", "false"],
  string: ['""', "'é\\t' \"x\""],
  bytes: ['"\\377\\0a"', "'é?'"],
};
const INSERTED = `; { } [ ] < > = , . - 0 1 19000 536870912 1.5 "a" max to optional repeated required map group oneof
  message enum extend extensions reserved option stream export local public int32 bytes true A B M1 f1 default
  packed json_name features IMPLICIT CLOSED`.split(/\s+/);

/** Writes a .proto file that is valid, unless one of its relative names resolves to something unexpected. */
class Generator {
  readonly #random: Random;
  readonly #syntax: number;
  readonly #types: string[] = [];
  #count = 0;

  constructor(random: Random) {
    this.#random = random;
    this.#syntax = below(random, SYNTAXES.length);
  }

  file(): string {
    const packageName = this.#pick(["", "a", "a.b"]);
    const scope = packageName === "" ? "" : `.${packageName}`;
    const options = ['option go_package = "a/b";', "option optimize_for = SPEED;", "option cc_enable_arenas = false;"];
    if (this.#syntax >= 2) options.push("option features.message_encoding = DELIMITED;");
    return [
      SYNTAXES[this.#syntax],
      packageName === "" ? "" : `package ${packageName};`,
      'import "google/protobuf/any.proto";',
      this.#pick(options),
      ...["A", "B", "C"].slice(below(this.#random, 3)).map((name) => this.#message(scope, name, 0)),
      this.#pick(["", "service S { rpc Get (C) returns (stream C); }"]),
    ].join("\n");
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[below(this.#random, items.length)]!;
  }

  #message(scope: string, name: string, depth: number): string {
    return `message ${name} ${this.#body(`${scope}.${name}`, depth)}`;
  }

  #body(name: string, depth: number): string {
    this.#types.push(name);
    // Nested messages hide the outer ones of the same name.
    const nestedNames = ["A", "B"];
    const statements = Array.from({ length: below(this.#random, depth < 3 ? 8 : 1) }, () => {
      const n = ++this.#count;
      return this.#pick([
        () => this.#field(name, depth),
        () => this.#field(name, depth),
        () => this.#field(name, depth),
        () => `map<${this.#pick(KEYS)}, ${this.#type()}> map_of${n} = ${n};`,
        () => `oneof o${n} { ${this.#field(name, depth, "")} ${this.#field(name, depth, "")} }`,
        () => this.#message(name, nestedNames.pop() ?? `M${n}`, depth + 1),
        () => this.#enum(name, n),
        () => this.#pick([`reserved ${n};`, `reserved ${this.#syntax < 2 ? `"r${n}"` : `r${n}`};`]),
        () => {
          if (this.#syntax === 1) return ";";
          const start = this.#count + 1;
          const field = this.#field(name, depth, "repeated");
          return `extensions ${start}; extend ${name} { ${field} }`;
        },
      ])();
    });
    return `{\n${statements.join("\n")}\n}`;
  }

  #enum(scope: string, n: number): string {
    this.#types.push(`${scope}.E${n}`);
    const rest = this.#pick(["", `V${n} = -5 [deprecated = true];`, "reserved -3 to -1, 9 to max;"]);
    return `enum E${n} { ZERO${n} = 0; ${rest} }`;
  }

  #type(): string {
    if (this.#random.next() < 0.6) return this.#pick([...KEYS, ...Object.keys(DEFAULTS), "google.protobuf.Any"]);
    const parts = this.#pick(this.#types).split(".");
    return parts.slice(this.#pick([0, 0, 0, 1, 1, 1, 1, below(this.#random, parts.length)])).join(".");
  }

  #field(scope: string, depth: number, givenLabel?: string): string {
    const n = ++this.#count;
    const labels = [
      ["optional", "required", "repeated"],
      ["", "optional", "repeated"],
    ][this.#syntax] ?? ["", "repeated"];
    const label = givenLabel ?? this.#pick(labels);
    if (this.#syntax === 0 && this.#random.next() < 0.15) {
      return `${label} group G${n} = ${n} ${this.#body(`${scope}.G${n}`, depth + 1)}`;
    }
    const type = this.#type();
    const options = ["", "", "[deprecated = true]"];
    if (givenLabel === undefined) options.push(`[json_name = "j${n}"]`);
    if (this.#syntax !== 1 && label !== "repeated" && type in DEFAULTS) {
      options.push(...DEFAULTS[type]!.map((value) => `[default = ${value}]`));
    }
    if (this.#syntax >= 2 && label === "repeated") options.push("[features.repeated_field_encoding = EXPANDED]");
    if (this.#syntax >= 2 && label === "" && givenLabel === undefined) {
      options.push("[features.field_presence = LEGACY_REQUIRED]");
    }
    return `${label} ${type} ${this.#pick(["f", "some_field"])}${n} = ${n} ${this.#pick(options)};`;
  }
}

export const generatedFile = (random: Random): string => new Generator(random).file();

/** Removes, inserts or replaces one token. */
export function mutatedFile(text: string, random: Random): string {
  const tokens = text.match(/\s*(?:\/\/.*\n|"(?:\\.|[^"])*"|'[^']*'|\w+|\S)/g)!;
  const source = random.next() < 0.5 ? INSERTED : tokens;
  const change = below(random, 4);
  const inserted = change === 0 ? [] : [` ${source[below(random, source.length)]} `];
  return tokens.toSpliced(below(random, tokens.length), change === 1 ? 0 : 1, ...inserted).join("");
}
