import { characterClass, range } from "./java-character-class.ts";
import { invalid, PatternReader, unsupported } from "./java-pattern-reader.ts";

/**
 * A pattern of java.util.regex, translated to a `RegExp` that matches and captures the same text. What cannot be
 * translated with the same meaning is rejected by name. Patterns come from administrators: matching may backtrack.
 */
export interface JavaPattern {
  /** For the flag `v`. Java's group N is the named group `groupName(N)`. */
  readonly source: string;
  readonly groupCount: number;
  readonly groupNumbers: ReadonlyMap<string, number>;
  /** Groups whose text Java keeps from an earlier repetition or a failed attempt, where `RegExp` discards it. */
  readonly ambiguousGroups: ReadonlySet<number>;
}

export const groupName = (group: number): string => `g${group}`;

/** @throws TidemarkError BAD_INPUT that names the invalid or unsupported construct. */
export const javaPattern = (pattern: string): JavaPattern => new Translator(pattern).translate();

/** The translation of a part of a pattern. */
interface Fragment {
  readonly source: string;
  readonly canBeEmpty: boolean;
  /** The capturing groups in it. */
  readonly groups: readonly number[];
  /** The groups that have captured whenever it has matched. */
  readonly certain: readonly number[];
}

/** What applies from a position to the end of the enclosing group. */
interface Scope {
  ignoresCase: boolean;
  isDotAll: boolean;
  readonly isInLookbehind: boolean;
}

const oneCharacter = (source: string): Fragment => ({ source, canBeEmpty: false, groups: [], certain: [] });
const assertion = (source: string): Fragment => ({ source, canBeEmpty: true, groups: [], certain: [] });

const LINE_ENDS = String.raw`\n\r\x85\u2028\u2029`;
/** Java's `$` also matches before a final line terminator. */
const END = String.raw`(?=(?:\r\n|(?<!\r)\n|[\r\x85\u2028\u2029])?$)`;
const ANCHORS: Readonly<Record<string, string>> = {
  "^": "^",
  "\\A": "^",
  $: END,
  "\\Z": END,
  "\\z": "$",
  "\\b": "\\b",
  "\\B": "\\B",
};
const BOUNDS: Readonly<Record<string, readonly [number, number]>> = {
  "?": [0, 1],
  "*": [0, Number.POSITIVE_INFINITY],
  "+": [1, Number.POSITIVE_INFINITY],
};

class Translator {
  readonly #reader: PatternReader;
  readonly #groupNumbers = new Map<string, number>();
  readonly #ambiguous = new Set<number>();
  /** Groups in lookaheads and atomic groups: Java does not undo their captures when it backtracks. */
  readonly #sticky = new Set<number>();
  #groupCount = 0;
  #atomicCount = 0;

  constructor(pattern: string) {
    this.#reader = new PatternReader(pattern);
  }

  translate(): JavaPattern {
    const { source, certain } = this.#alternatives({ ignoresCase: false, isDotAll: false, isInLookbehind: false }, []);
    if (!this.#reader.isAtEnd) invalid("a ) has no matching (");
    for (const group of this.#sticky) if (!certain.includes(group)) this.#ambiguous.add(group);
    return { source, groupCount: this.#groupCount, groupNumbers: this.#groupNumbers, ambiguousGroups: this.#ambiguous };
  }

  /** @param captured  the groups that have certainly captured before this position. */
  #alternatives(scope: Scope, captured: readonly number[]): Fragment {
    const branches = [this.#sequence(scope, captured)];
    while (this.#reader.take(/^\|/) !== null) branches.push(this.#sequence(scope, captured));
    return {
      source: branches.map(({ source }) => source).join("|"),
      canBeEmpty: branches.some(({ canBeEmpty }) => canBeEmpty),
      groups: branches.flatMap(({ groups }) => groups),
      certain: branches.length === 1 ? branches[0]!.certain : [],
    };
  }

  #sequence(scope: Scope, captured: readonly number[]): Fragment {
    const terms: Fragment[] = [];
    const certain: number[] = [];
    while (!this.#reader.isAtEnd && !this.#reader.sees(/^[|)]/)) {
      const flags = this.#reader.take(/^\(\?([a-zA-Z]*)(?:-([a-zA-Z]*))?\)/);
      if (flags !== null) {
        applyFlags(scope, flags);
        continue;
      }
      const term = this.#quantified(this.#atom(scope, [...captured, ...certain]), scope);
      terms.push(term);
      certain.push(...term.certain);
    }
    return {
      source: terms.map(({ source }) => source).join(""),
      canBeEmpty: terms.every(({ canBeEmpty }) => canBeEmpty),
      groups: terms.flatMap(({ groups }) => groups),
      certain,
    };
  }

  #atom(scope: Scope, captured: readonly number[]): Fragment {
    const reader = this.#reader;
    if (reader.take(/^\(/) !== null) return this.#group(scope, captured);
    if (reader.sees(/^\\b\{g/)) unsupported(String.raw`the grapheme boundary \b{g}`);
    const anchor = reader.take(/^(?:[$^]|\\[AZzbB])/);
    if (anchor !== null) return assertion(ANCHORS[anchor[0]]!);
    if (reader.take(/^\./) !== null) return oneCharacter(scope.isDotAll ? String.raw`[\s\S]` : `[^${LINE_ENDS}]`);
    const quantifier = reader.take(/^[*+?{]/);
    if (quantifier !== null)
      invalid(`${quantifier[0]} has nothing to repeat; write \\${quantifier[0]} for the character`);
    if (reader.sees(/^\\[1-9k]/)) return this.#backreference(scope, captured);
    const members = characterClass(reader, scope);
    if (members !== null) return oneCharacter(members);
    const codePoint = reader.character();
    return oneCharacter(`[${range({ first: codePoint, last: codePoint }, scope)}]`);
  }

  /** After its `(`. */
  #group(outer: Scope, captured: readonly number[]): Fragment {
    const reader = this.#reader;
    const kind = reader.take(/^\?(<?[=!]|>)/)?.[1];
    const scope = { ...outer, isInLookbehind: outer.isInLookbehind || kind?.startsWith("<") === true };
    const flags = kind === undefined ? reader.take(/^\?([a-zA-Z]*)(?:-([a-zA-Z]*))?:/) : null;
    if (flags !== null) applyFlags(scope, flags);
    const number = kind === undefined && flags === null ? this.#openCapture() : null;
    const body = this.#alternatives(scope, captured);
    if (reader.take(/^\)/) === null) invalid("a ( has no matching )");
    if (number !== null) {
      // `RegExp` matches a lookbehind from right to left, and so may capture other text.
      if (scope.isInLookbehind) this.#ambiguous.add(number);
      const source = `(?<${groupName(number)}>${body.source})`;
      return { ...body, source, groups: [number, ...body.groups], certain: [number, ...body.certain] };
    }
    if (kind === undefined) return { ...body, source: `(?:${body.source})` };
    if (kind === ">") return this.#atomic(body, scope);
    for (const group of body.groups) this.#sticky.add(group);
    const certain = kind.endsWith("=") ? body.certain : [];
    return { source: `(?${kind}${body.source})`, canBeEmpty: true, groups: body.groups, certain };
  }

  #openCapture(): number {
    const number = ++this.#groupCount;
    if (!this.#reader.sees(/^\?/)) return number;
    const [, name = ""] =
      this.#reader.take(/^\?<([a-zA-Z][a-zA-Z\d]*)>/) ??
      invalid("(? does not start a known group; a named group is (?<name>…), with letters and digits in its name");
    if (this.#groupNumbers.has(name)) invalid(`two groups are named ${name}`);
    this.#groupNumbers.set(name, number);
    return number;
  }

  /** `RegExp` never backtracks into a lookahead, so a lookahead and a backreference to it make an atomic group. */
  #atomic(body: Fragment, scope: Scope): Fragment {
    if (scope.isInLookbehind) unsupported("an atomic group or possessive quantifier in a lookbehind");
    for (const group of body.groups) this.#sticky.add(group);
    const name = `a${++this.#atomicCount}`;
    return { ...body, source: `(?=(?<${name}>${body.source}))\\k<${name}>` };
  }

  #backreference(scope: Scope, captured: readonly number[]): Fragment {
    const [text = "", digit, name = ""] =
      this.#reader.take(/^\\(?:(\d)|k<(\w+)>)/) ?? invalid(String.raw`\k must be followed by <name>`);
    if (digit !== undefined && this.#groupCount > 9 && this.#reader.sees(/^\d/)) {
      unsupported("a backreference with several digits");
    }
    if (scope.ignoresCase || scope.isInLookbehind)
      unsupported(`the backreference ${text} with (?i) or in a lookbehind`);
    const group = digit === undefined ? (this.#groupNumbers.get(name) ?? 0) : Number(digit);
    // Where the group has not captured, Java fails and `RegExp` matches the empty string.
    if (!captured.includes(group) || this.#ambiguous.has(group)) {
      unsupported(`the backreference ${text} to a group that may not have matched`);
    }
    return { source: `\\k<${groupName(group)}>`, canBeEmpty: true, groups: [], certain: [] };
  }

  #quantified(atom: Fragment, scope: Scope): Fragment {
    const found = this.#reader.take(/^([?*+]|\{(\d{1,9})(?:,(\d{0,9}))?\})([?+]?)/);
    if (found === null) return atom;
    const [, quantifier = "", from, to = from, mode] = found;
    const [least, most] = BOUNDS[quantifier] ?? [Number(from), to === "" ? Number.POSITIVE_INFINITY : Number(to)];
    if (least > most) invalid(`the repetition ${quantifier} ends before it starts`);
    // Java computes a lookbehind's greatest length, which then overflows.
    if (scope.isInLookbehind && most === Number.POSITIVE_INFINITY) unsupported(`${quantifier} in a lookbehind`);
    // Java accepts one empty repetition and stops; `RegExp` backtracks out of it.
    if (most > 1 && atom.canBeEmpty) unsupported(`${quantifier} after a part that can match the empty string`);
    if (most > 1) for (const group of atom.groups) if (!atom.certain.includes(group)) this.#ambiguous.add(group);
    const repeated = mode === "+" ? this.#atomic(atom, scope).source : atom.source;
    const optional = mode === "?" ? `(?:|${repeated})` : `(?:${repeated}|)`;
    const fragment = {
      source: least === 0 && most === 1 ? optional : `(?:${repeated})${quantifier}${mode === "?" ? "?" : ""}`,
      canBeEmpty: least === 0 || atom.canBeEmpty,
      groups: atom.groups,
      certain: least === 0 ? [] : atom.certain,
    };
    return mode === "+" ? this.#atomic(fragment, scope) : fragment;
  }
}

function applyFlags(scope: Scope, [, on = "", off = ""]: RegExpExecArray): void {
  const other = /[^is]/.exec(on)?.[0] ?? /[^idmsuxU]/.exec(off)?.[0];
  if (other !== undefined) unsupported(`the flag (?${other})`);
  const valueOf = (flag: string, before: boolean): boolean => (before || on.includes(flag)) && !off.includes(flag);
  scope.ignoresCase = valueOf("i", scope.ignoresCase);
  scope.isDotAll = valueOf("s", scope.isDotAll);
}
