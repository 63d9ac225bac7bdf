import { expect, test } from "@jest/globals";
import { parseSourceFile } from "./source-file.ts";

test("a lenient parser gives up if invalid statements make it read the text again and again", () => {
  // Each option's value extends to the end of the file, but skipping the option ends at its semicolon.
  const parse = (count: number) => () =>
    parseSourceFile(`${"option (a) = { ];".repeat(count)}${";".repeat(1000)}`, { isLenient: true });
  expect(parse(1)).not.toThrow();
  expect(parse(10)).toThrow("the file ends in the middle of a definition");
});
