import { isTidemarkError } from "#base/errors.ts";
import { normalizedJson, parseJsonText } from "#schemas/json-text.ts";
import { LargeJson, stringify } from "../large-json.ts";

/** Bounds the memory of a comparison. An object in a record of the default maximum size has fewer members. */
const MEMBERS_MAX = 200_000;
const STEP_MEMBERS = 64;
/** Raises the parser's depth limit to the 1,000 levels that reads return as JSON. */
const LEVELS_PER_DEPTH = 5;

interface Texts {
  readonly given: string;
  readonly stored: string;
}

/** A member's key and its value as JSON. The keys of an array's members have no meaning. */
type Member = readonly [key: string, text: string];

/**
 * Whether two valid, compact JSON texts have the same value. The order of members, escapes and the spelling of
 * numbers may differ; a number that has lost digits is another value. Steps for `TimeSlices.run`.
 */
export function* isSameJson(texts: Texts): Generator<void, boolean> {
  if (texts.given === texts.stored) return true;
  const [given, stored] = [LargeJson.parse(texts.given), LargeJson.parse(texts.stored)];
  if (!(given instanceof LargeJson || stored instanceof LargeJson)) return isSameSmallJson(texts);
  // Both texts are compact, so they start with their bracket.
  if (texts.given[0] !== texts.stored[0]) return false;
  const members = { given: membersOf(given), stored: membersOf(stored) };
  return yield* texts.given.startsWith("[") ? isSameArray(members) : isSameObject(members);
}

function isSameSmallJson({ given, stored }: Texts): boolean {
  const normalized = (text: string): string =>
    normalizedJson(parseJsonText(text, { levelsPerDepth: LEVELS_PER_DEPTH }));
  try {
    return normalized(given) === normalized(stored);
  } catch (error) {
    // The parser limits the depth, and the length of numbers.
    if (!isTidemarkError(error)) throw error;
    return false;
  }
}

/** Null stands between steps. */
function* membersOf(container: unknown): Generator<Member | null, void> {
  const pieces =
    container instanceof LargeJson ? container.pieces() : [{ kind: "parsed", members: container } as const];
  let count = 0;
  for (const piece of pieces) {
    if (piece?.kind === "large") yield [piece.key, piece.value.text];
    for (const [key, value] of piece?.kind === "parsed" ? Object.entries(piece.members as object) : []) {
      yield [key, stringify(value)];
      if (++count % STEP_MEMBERS === 0) yield null;
    }
    yield null;
  }
}

type Members = Readonly<Record<keyof Texts, Generator<Member | null, void>>>;

function* nextOf(members: Members["given"]): Generator<void, Member | undefined> {
  for (;;) {
    const { value } = members.next();
    if (value !== null) return value ?? undefined;
    yield;
  }
}

function* isSameArray(members: Members): Generator<void, boolean> {
  for (;;) {
    const [given, stored] = [yield* nextOf(members.given), yield* nextOf(members.stored)];
    if (given === undefined || stored === undefined) return given === stored;
    if (!(yield* isSameJson({ given: given[1], stored: stored[1] }))) return false;
  }
}

/** The last value of a repeated key applies. */
function* isSameObject(members: Members): Generator<void, boolean> {
  const storedTexts = new Map<string, string>();
  const unmatched = new Set<string>();
  for (let member = yield* nextOf(members.stored); member !== undefined; member = yield* nextOf(members.stored)) {
    storedTexts.set(...member);
    if (unmatched.add(member[0]).size > MEMBERS_MAX) return false;
  }
  for (let member = yield* nextOf(members.given); member !== undefined; member = yield* nextOf(members.given)) {
    const [key, given] = member;
    const stored = storedTexts.get(key);
    if (stored === undefined) return false;
    if (yield* isSameJson({ given, stored })) unmatched.delete(key);
    else unmatched.add(key);
  }
  return unmatched.size === 0;
}
