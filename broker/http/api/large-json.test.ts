import { expect, test } from "@jest/globals";
import { runAtOnce } from "#base/time-slices.ts";
import { isSyntaxError, LargeJson, PIECE_LENGTH } from "./large-json.ts";
import { parseExact } from "./produce/exact-json.ts";

const many = (part: string): string => part.repeat(Math.ceil((2.5 * PIECE_LENGTH) / part.length));
const long = many("x");

/** The compact text, or "invalid". */
function outcomeOf(read: () => string): string {
  try {
    return read();
  } catch (error) {
    if (!isSyntaxError(error)) throw error;
    return "invalid";
  }
}

function inPieces(text: string): string {
  const parsed = LargeJson.parse(text);
  return parsed instanceof LargeJson ? runAtOnce(parsed.serialize()) : JSON.stringify(parsed);
}

const texts = {
  "small members": `[${many('{ "a" : [1.0, "\\\\\\",]"] } ,\n')}null]`,
  "large members": ` {"a:" : [${many("1,")}2], "b":"${long}", "c":{"d":[[${many("{},")}[]]]}, "e":-0} `,
  "only white space": `[${many(" ")}]`,
  "a leading comma": `[,"${long}"]`,
  "a trailing comma": `["${long}",]`,
  "two commas": `["${long}",,"${long}"]`,
  "white space for a member": `[1,${many(" ")},2]`,
  "a missing colon": `{"${long}"}`,
  "a number for a name": `{1:"${long}"}`,
  "the wrong bracket": `[[${many("1,")}1},1]`,
  "two values": `["${long}"],["${long}"]`,
  "an open string": `["${long}]`,
  "an escaped last quote": `["${long}\\"]`,
  "a no-break space": `\u00a0["${long}"]`,
};

test.each(Object.entries(texts))("JSON with %s is read in pieces as it is read whole", (_, text) => {
  expect(outcomeOf(() => inPieces(text))).toBe(outcomeOf(() => JSON.stringify(parseExact(text))));
});

test("large values that are nested without end are rejected", () => {
  expect(outcomeOf(() => inPieces(`${many("[")}${many("]")}`))).toBe("invalid");
});
