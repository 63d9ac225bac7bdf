import { isObject } from "./shape.ts";

const ITEMS_IN_PIECE = 500;
const PIECE_LENGTH_MIN = 32 * 1024;

/** A value as JSON, with its long lists cut up: the rows of a large cluster have tens of megabytes. */
export const jsonPieces = (value: object): Generator<string, undefined> => inPieces(jsonTexts(value));

/** The same text, with short parts joined. Each piece is made when it is asked for. */
export function* inPieces(texts: Iterable<string>): Generator<string, undefined> {
  let piece = "";
  for (const text of texts) {
    piece += text;
    if (piece.length < PIECE_LENGTH_MIN) continue;
    yield piece;
    piece = "";
  }
  if (piece !== "") yield piece;
}

const hasLongList = (value: unknown): boolean =>
  Array.isArray(value) ? value.length > ITEMS_IN_PIECE : isObject(value) && Object.values(value).some(hasLongList);

function* jsonTexts(value: unknown): Generator<string> {
  if (!hasLongList(value)) yield JSON.stringify(value);
  else if (Array.isArray(value)) {
    for (let from = 0; from < value.length; from += ITEMS_IN_PIECE) {
      yield (from === 0 ? "[" : ",") + JSON.stringify(value.slice(from, from + ITEMS_IN_PIECE)).slice(1, -1);
    }
    yield "]";
  } else {
    const fields = Object.entries(value as object).filter(([, field]) => field !== undefined);
    for (const [index, [name, field]] of fields.entries()) {
      yield `${index === 0 ? "{" : ","}${JSON.stringify(name)}:`;
      yield* jsonTexts(field);
    }
    yield "}";
  }
}
