import { describe, expect, test } from "@jest/globals";
import { LinearPattern } from "./linear-pattern.ts";
import { FakeClock, settle } from "./testing/fake-clock.ts";

const matches = (pattern: string, text: string): boolean | undefined => LinearPattern.from(pattern)?.matches(text);

describe("a pattern", () => {
  test.each([
    ["orders", "orders", "orders-1"],
    ["orders.*", "orders-1", "my-orders"],
    ["(a|bc)+d?", "abcbcad", "abcb"],
    ["[a-c_]{2,3}", "a_c", "a"],
    ["[^-]+-\\d+", "shop-12", "shop-x"],
    ["x{2}", "xx", "xxx"],
    ["x{2,}", "xxxxx", "x"],
    ["^app\\.(?:eu|us)$", "app.eu", "app-eu"],
    ["(?P<name>\\w+)\\s\\S", "a_1 !", "a_1  "],
    ["\\Qa.b*\\Ec", "a.b*c", "axbc"],
    ["\\x41\\x{1F600}", "A😀", "A"],
    [".", "😀", "\n"],
    ["[\\d\\-\\]]*", "1-]", "a"],
    ["a*?b+?", "aab", "aa"],
    ["a{,2}", "a{,2}", "aa"],
    ["", "", "a"],
    ["(a*)*", "aaaa", "b"],
    ["(?i)orders", "ORDERS", "order"],
    ["\\p{Greek}+", "αβγ", "abc"],
    ["a", "a", "a\n"],
    ["a|", "", "b"],
  ])("%s matches %j, and not %j", (pattern, text, other) => {
    expect([matches(pattern, text), matches(pattern, other)]).toEqual([true, false]);
  });

  test.each(["(", ")", "a)", "[", "[]", "[b-a]", "*", "a**", "a{3,2}", "a{1001}", "\\", "\\1", "(?=a)"])(
    "%s is refused",
    (pattern) => {
      expect(LinearPattern.from(pattern)).toBeNull();
    },
  );

  test("that would take a backtracking matcher for ever is answered at once", () => {
    expect(matches("(a+)+b", "a".repeat(5000))).toBe(false);
    expect(matches("(a?){50}a{50}", "a".repeat(50))).toBe(true);
  });

  test("that is too large is refused at once, also when it repeats nothing", () => {
    for (const inner of ["a", ""]) {
      expect(LinearPattern.from(`(((${inner}){1000}){1000}){1000}`)).toBeNull();
    }
    expect(LinearPattern.from("(".repeat(100_000))).toBeNull();
  });

  test.each(["\\pL", "[b-\\x{1E900}]", "[b-😀]"])("with hundreds of %s, each slow to read, is refused", (wide) => {
    expect(LinearPattern.from(`(?i)${wide.repeat(500)}`)).toBeNull();
  });

  test("that is costly compares one text in each round of the event loop, also beside another one", async () => {
    const rounds: (() => void)[] = [];
    const clock = Object.assign(new FakeClock(), { soon: (run: () => void) => void rounds.push(run) });
    const texts = ["a".repeat(200), "b".repeat(200)];
    const found = ["a{1,999}", "b{1,999}"].map((text) => LinearPattern.from(text)!.among(texts, clock));
    for (let round = 0; round < 4; round++) {
      await settle();
      expect(rounds).toHaveLength(1);
      rounds.pop()?.();
    }
    expect(await Promise.all(found)).toEqual([[texts[0]], [texts[1]]]);
  });

  test("that is costly is not compared with a very long text", async () => {
    expect(await LinearPattern.from("(.*){999}")?.among(["a".repeat(30_000)], new FakeClock())).toBeNull();
  });
});
