import { createRequire } from "node:module";
import type { RE2JS } from "re2js";
import type { Clock } from "./clock.ts";

/** What a client may send as a pattern, in characters: reading one takes longer than it is long. */
const LENGTH_MAX = 10_000;
/** A pattern that takes more steps is refused: its repetitions multiply. */
const STEPS_MAX = 10_000;
/** Classes of Unicode, and ranges that end beyond ASCII: reading one takes up to 10 ms. */
const WIDE_CLASS = /\\[pP]|-\\?(?:x\{|[^ -~])/g;
const WIDE_CLASSES_MAX = 16;
/** Work is counted in steps times characters. So much is done at once, which takes about 1 ms. */
const SLICE_WORK = 10_000;
/** One comparison cannot be interrupted. Any pattern with the longest name of a topic stays within this. */
const COMPARISON_WORK_MAX = STEPS_MAX * 256;

/**
 * Regular expressions of strangers, in the syntax of RE2, which Kafka uses. `RegExp` may take for ever on some of them.
 * Here a text takes at most the product of its length and the pattern's steps.
 */
export class LinearPattern {
  readonly #compiled: RE2JS;

  private constructor(compiled: RE2JS) {
    this.#compiled = compiled;
  }

  /** Null when the text is no pattern, or too large a one. */
  static from(text: string): LinearPattern | null {
    if (text.length > LENGTH_MAX || (text.match(WIDE_CLASS)?.length ?? 0) > WIDE_CLASSES_MAX) return null;
    const { RE2JS: Engine, RE2JSException } = engine();
    try {
      const compiled = Engine.compile(text);
      return compiled.programSize() > STEPS_MAX ? null : new LinearPattern(compiled);
    } catch (error) {
      if (error instanceof RE2JSException) return null;
      throw error;
    }
  }

  /** Compares the whole text. */
  matches(text: string): boolean {
    // `testExact` would build an automaton, which takes 100 MB for some short patterns.
    return this.#compiled.matcher(text).matches();
  }

  /** Whether a part of the text matches. */
  occursIn(text: string): boolean {
    return this.#compiled.matcher(text).find();
  }

  /** The most work that one comparison with this text takes, in steps times characters. */
  workFor(text: string): number {
    return this.#compiled.programSize() * text.length;
  }

  /** The texts that match, while the process does other work in between. Null when one is too long for this pattern. */
  async among(texts: readonly string[], clock: Clock): Promise<string[] | null> {
    const found: string[] = [];
    let sliceWork = SLICE_WORK;
    for (const text of texts) {
      const work = this.workFor(text);
      if (work > COMPARISON_WORK_MAX) return null;
      sliceWork += work;
      if (sliceWork > SLICE_WORK) {
        await nextTurn(clock);
        sliceWork = work;
      }
      if (this.matches(text)) found.push(text);
    }
    return found;
  }
}

const lastTurns = new WeakMap<Clock, Promise<void>>();

/** All patterns of a process take turns, so that one round of the event loop does one slice however many there are. */
function nextTurn(clock: Clock): Promise<void> {
  const turn = Promise.resolve(lastTurns.get(clock)).then(() => new Promise<void>((go) => clock.soon(go)));
  lastTurns.set(clock, turn);
  return turn;
}

/** Some 250 KB of code, loaded for the first pattern: most brokers never get one. */
const engine = (): typeof import("re2js") => createRequire(import.meta.url)("re2js");
