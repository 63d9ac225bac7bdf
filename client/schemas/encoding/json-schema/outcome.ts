import { excerpt } from "#schemas/avro/model.ts";
import type { JsonInput } from "../json-input.ts";

export interface Failure {
  readonly input: JsonInput;
  readonly problem: string;
  /** The allowed types, if the value has another one. */
  readonly types?: readonly string[];
}

/** The result of applying one schema to one value. */
export class Outcome {
  readonly input: JsonInput;
  /** The first failure. */
  failure: Failure | null = null;
  /** The names or indexes that the schema has evaluated, for `unevaluatedProperties` and `unevaluatedItems`. */
  readonly evaluated = new Set<string | number>();
  /** The `const` and `enum` keywords that the value and its scalar properties satisfy. */
  constantCount = 0;
  /** The value's properties that the schema declares. */
  declaredCount = 0;

  constructor(input: JsonInput) {
    this.input = input;
  }

  get isValid(): boolean {
    return this.failure === null;
  }

  fail(problem: string | null): void {
    if (problem !== null) this.failure ??= { input: this.input, problem };
  }

  failType(types: readonly string[]): void {
    this.failure ??= { input: this.input, problem: `must be ${types.join(" or ")}`, types };
  }

  /** Adds the outcome of another schema for the same value. */
  merge(other: Outcome): void {
    this.failure ??= other.failure;
    for (const key of other.evaluated) this.evaluated.add(key);
    this.constantCount += other.constantCount;
    this.declaredCount += other.declaredCount;
  }

  /** Reports the failure of the alternative that the value was probably meant for, or of all that are equally close. */
  failAlternatives(alternatives: readonly Outcome[]): void {
    const allowedTypes = ({ failure }: Outcome): readonly string[] | undefined =>
      failure!.input === this.input ? failure!.types : undefined;
    const ofRightType = alternatives.filter((one) => allowedTypes(one) === undefined);
    if (ofRightType.length === 0) return this.failType([...new Set(alternatives.flatMap((one) => allowedTypes(one)!))]);
    // A matching constant, such as `"kind": "card"`, is the strongest evidence.
    const byCloseness = (a: Outcome, b: Outcome): number =>
      b.constantCount - a.constantCount || b.declaredCount - a.declaredCount;
    const best = ofRightType.toSorted(byCloseness)[0]!;
    const closest = ofRightType.filter((one) => byCloseness(one, best) === 0);
    const messages = new Set(closest.map(({ failure }) => `${failure!.input.path} ${failure!.problem}`));
    if (messages.size > 1) this.fail(`matches no alternative: ${excerpt([...messages].join("; "))}`);
    this.merge(best);
  }
}
