import { PRIMITIVES } from "#schemas/avro/model.ts";
import { SeededRandom } from "./random.ts";

export interface AvroPair {
  /** A schema that both may reference; empty if there is none. */
  readonly reference: string;
  readonly texts: readonly [string, string];
}

/** A string that starts with # is written as a number, so that the number's spelling survives. */
const NUMBERS = "0 -0 7 1.0 -0.0 1.50 1e3 0.001 1e-4 12345678.9 -2.5E-300".split(" ").map((text) => `#${text}`);
const INTEGERS = ["#0", "#-2147483648", "#2147483647"];
const LONGS = [...INTEGERS, "#2147483648", "#9223372036854775807", "#-9223372036854775808"];
const TEXTS = ["", "text", 'é "\\/ \n\t\u001f\u007f\u2028 \u{1f30a}', "\\u001f"];
const VALUES = [...NUMBERS, ...LONGS, ...TEXTS, null, true, [], {}, ["#1.10", { b: null, 1: "#2e0" }]];
const BAD_NAMES = ["", "1a", "a-b", "a b", "a..b", "\u{1d400}", "int"];
const LOGICAL_TYPES = [{ logicalType: "date" }, { logicalType: "uuid" }, { precision: 4, logicalType: "decimal" }];

/** A type's JSON, and a valid default if it has one. */
interface Made {
  readonly json: unknown;
  readonly value?: unknown;
  /** What a union must not contain twice. */
  readonly key: string;
}

/** Two versions of a schema. Some are invalid. */
export function avroPair(seed: number): AvroPair {
  const random = new SeededRandom(seed, "pair");
  const [changeRate, faultRate] = [random.pick([0.03, 0.1, 0.3]), random.pick([0, 0, 0, 0.03])];
  const referenced = new Generator({ seed, changeRate: 0, faultRate: 0 }, []);
  const reference = random.chance(0.25) ? textOf(referenced.named("record", "shared", "lib").json) : "";
  const version = (rate: number): string =>
    textOf(new Generator({ seed, changeRate: rate, faultRate }, referenced.defined).type("", "").json);
  return { reference, texts: [version(0), version(changeRate)] };
}

/** Unlike `pick`, it can return undefined. */
const oneOf = (random: SeededRandom, choices: readonly unknown[]): unknown => choices[random.below(choices.length)];

const textOf = (json: unknown): string => JSON.stringify(json, null, 1).replace(/"#([^"]+)"/g, "$1");

/** Each decision has its own random stream, so two versions differ only in the decisions that were changed. */
class Generator {
  readonly defined: Made[];
  readonly #options: { readonly seed: number; readonly changeRate: number; readonly faultRate: number };

  constructor(options: { seed: number; changeRate: number; faultRate: number }, defined: readonly Made[]) {
    this.#options = options;
    this.defined = [...defined];
  }

  type(path: string, namespace: string, isBranch = false): Made {
    const depth = path.split("/").length;
    const composites = ["record", "record", "record", "array", "map", ...(isBranch ? [] : ["union", "union", "union"])];
    const leaves = depth === 1 ? ["primitive"] : ["primitive", "primitive", "primitive", "enum", "fixed", "use", "use"];
    const random = this.#random(`${path} kind`);
    const kind = random.pick(depth > 4 ? leaves : [...leaves, ...composites]);
    if (kind === "record" || kind === "enum" || kind === "fixed") return this.named(kind, path, namespace);
    if (kind === "union") return this.#union(path, namespace);
    if (kind === "array" || kind === "map") {
      const { json, value } = this.type(`${path}/i`, namespace);
      const items = value === undefined ? [] : [value];
      const definition = { type: kind, [kind === "map" ? "values" : "items"]: json, ...this.#attributes(path) };
      return { json: definition, value: kind === "map" ? { ...items } : items, key: kind };
    }
    if (kind === "primitive" || this.defined.length === 0) return this.#primitive(path);
    const used = random.pick(this.defined);
    const name = random.chance(0.5) ? used.key.replace(new RegExp(`^${namespace}\\.(?=[^.]+$)`), "") : used.key;
    return { ...used, json: this.#faulty(`${path} use`, random.chance(0.2) ? { type: name } : name, ["Missing", 1]) };
  }

  named(kind: "record" | "enum" | "fixed", path: string, enclosing: string): Made {
    const random = this.#random(`${path} name`);
    const base = `N${path.replaceAll("/", "_")}`;
    const namespace = this.#random(`${path} namespace`).pick([enclosing, enclosing, enclosing, "a", "a.b", ""]);
    const fullNameOf = (name: string): string => (namespace === "" ? name : `${namespace}.${name}`);
    const wanted = random.pick([base, base, base, `${base}é`, "Same"]);
    // Without a namespace, a common name would be hidden by the same name in a namespace.
    const isTaken =
      (wanted === "Same" && namespace === "") || this.defined.some(({ key }) => key === fullNameOf(wanted));
    const name = isTaken ? base : wanted;
    const key = fullNameOf(name);
    const spellings = [{ name, namespace }, ...(namespace === "" ? [] : [{ name: key, namespace: "ignored" }])];
    const aliases = oneOf(this.#random(`${path} aliases`), [undefined, [], [base, `a.${base}é`], ["Same", "a.b.Same"]]);
    const head = {
      aliases: this.#faulty(`${path} aliases`, aliases, ["A", [1], ["a-b"]]),
      ...this.#attributes(path),
      type: kind === "record" && random.chance(0.1) ? "error" : kind,
      ...random.pick(namespace === enclosing ? [...spellings, { name }] : spellings),
      ...this.#faulty(`${path} name`, {}, [{ name: random.pick(BAD_NAMES) }, { name, namespace: "a-b" }]),
    };
    const at = this.defined.push({ json: key, key }) - 1;
    const { body, value } = kind === "record" ? this.#record(path, namespace) : this.#scalar(kind, path);
    this.defined[at] = { json: key, key, value };
    return { json: { ...head, ...body }, value, key };
  }

  #scalar(kind: "enum" | "fixed", path: string): { body: object; value: unknown } {
    const random = this.#random(`${path} body`);
    if (kind === "fixed")
      return { body: { size: this.#faulty(`${path} size`, random.below(3), [-1, "1", "#1.0", 2 ** 31]) }, value: "a" };
    const symbols = random.shuffled(["A", "B", "C"]).slice(random.below(3));
    const fallback = oneOf(this.#random(`${path} default`), [undefined, undefined, symbols[0], 1]);
    const fault = this.#faulty(`${path} enum`, {}, [{ default: "D" }, { symbols: ["A", "A"] }, { symbols: ["a-b"] }]);
    return { body: { default: fallback, symbols, ...fault }, value: "A" };
  }

  #record(path: string, namespace: string): { body: object; value: unknown } {
    const values: Record<string, unknown> = {};
    const fields = ["a", "b", "c", "d"].flatMap((letter) => {
      const at = `${path}/${letter}`;
      if (this.#random(`${at} exists`).chance(0.4)) return [];
      const { json, value } = this.type(at, namespace);
      const random = this.#random(`${at} field`);
      const name = random.pick([letter, letter, `${letter}2`]);
      const aliases = oneOf(random, [undefined, undefined, [name === letter ? `${letter}2` : letter], ["z", "y", "z"]]);
      const order = this.#faulty(`${at} order`, oneOf(random, [undefined, "ascending", "IGNORE"]), ["up", 1]);
      values[name] = value;
      const fallback = this.#faulty(`${at} default`, this.#random(`${at} default`).chance(0.5) ? value : undefined, [
        ...VALUES,
        "#9223372036854775808",
      ]);
      const fault = this.#faulty(`${at} field`, {}, [{ name: "a" }, { name: "a-b" }, { type: { type: ["int"] } }]);
      return [{ ...this.#attributes(`${at} field`), order, aliases, default: fallback, name, type: json, ...fault }];
    });
    return { body: { fields }, value: Object.values(values).includes(undefined) ? undefined : values };
  }

  #union(path: string, namespace: string): Made {
    const branches: Made[] = [];
    for (const index of [0, 1, 2, 3]) {
      if (this.#random(`${path}/${index} exists`).chance(0.4)) continue;
      const known = this.defined.length;
      const branch = this.type(`${path}/${index}`, namespace, this.#faulty(`${path}/${index}`, true, [false]));
      const isRepeated = branches.some(({ key }) => key === branch.key);
      if (isRepeated && this.#faulty(`${path} repeat`, true, [false])) this.defined.length = known;
      else branches.push(branch);
    }
    const value = branches.length === 0 ? undefined : this.#random(`${path} value`).pick(branches).value;
    return { json: branches.map(({ json }) => json), value, key: "union" };
  }

  #primitive(path: string): Made {
    const key = this.#random(`${path} primitive`).pick(PRIMITIVES);
    const random = this.#random(`${path} spelling`);
    const floats = [...NUMBERS, ...(/\/[a-d]$/.test(path) && random.chance(0.2) ? ["NaN", "-Infinity", "2.50"] : [])];
    const values = { null: [null], boolean: [true], int: INTEGERS, long: LONGS, float: floats, double: floats };
    const choices: readonly unknown[] = key === "bytes" || key === "string" ? TEXTS : values[key];
    const json = random.pick([key, key, { type: key, ...this.#attributes(path) }]);
    return { json, value: random.pick(choices), key };
  }

  #attributes(path: string): object {
    const random = this.#random(`${path} attributes`);
    const value = random.pick(VALUES);
    const choices = [{ doc: value }, { x: value, 2: "two", size: 1 }, random.pick(LOGICAL_TYPES)];
    return random.chance(0.6) ? {} : random.pick(choices);
  }

  #faulty<Value>(decision: string, value: Value, faults: readonly unknown[]): Value {
    const random = this.#random(`${decision} fault`);
    return random.chance(this.#options.faultRate) ? (random.pick(faults) as Value) : value;
  }

  #random(decision: string): SeededRandom {
    const { seed, changeRate } = this.#options;
    const isChanged = new SeededRandom(seed, `${decision} changes`).chance(changeRate);
    return new SeededRandom(seed, isChanged ? `${decision} changed` : decision);
  }
}
