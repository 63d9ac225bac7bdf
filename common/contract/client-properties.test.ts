import { expect, test } from "@jest/globals";
import { propertiesText } from "./client-properties.ts";
import { propertiesIn } from "./properties-parser.ts";

const PEM = "-----BEGIN CERTIFICATE-----\nMIIB+/==\n-----END CERTIFICATE-----\n";

test("settings are read as they were written, a certificate as lines that a person can read", () => {
  const settings = {
    "bootstrap.servers": "127.0.0.1:9092,127.0.0.1:9093",
    "ssl.truststore.certificates": PEM + PEM,
    odd: " C:\\new = 1",
    unicode: "\u00e4\u{1f511}\r\n\n  b\t",
    "after.it": "#!",
  };
  const text = propertiesText(settings);
  expect(text).toContain("ssl.truststore.certificates=-----BEGIN CERTIFICATE-----\\n\\\nMIIB+/==\\n\\\n-----END");
  expect(text).toMatch(/^[\n -~]+$/);
  expect(Object.fromEntries(propertiesIn(text))).toEqual(settings);
});

test("what people write by hand is read as Java reads it", () => {
  const text = [
    "# a comment \\",
    "! another",
    "",
    "  security.protocol : SSL  ",
    "a.b\\=c d\\u0065\\",
    "    e",
    "empty",
    "twice=1\r\ntwice 2",
  ].join("\n");
  expect([...propertiesIn(text)]).toEqual([
    ["security.protocol", "SSL  "],
    ["a.b=c", "dee"],
    ["empty", ""],
    ["twice", "2"],
  ]);
});

test.each(["\n", "\r\n", "\r"])("a name and a value continue after the line ending %j", (ending) => {
  expect([...propertiesIn("a\\\n  b=c\\\n  d\ne=f".replaceAll("\n", ending))].join(" ")).toBe("ab,cd e,f");
});

test("an escape may be split across continued lines", () => {
  expect([...propertiesIn("a=\\u00\\\n  e4\n\\\n")]).toEqual([["a", "\u00e4"]]);
});

test("a malformed escape is rejected with its line, except in a comment", () => {
  expect(() => propertiesIn("a=b\r\npath=C:\\users\\x")).toThrow("line 2 has a malformed \\uXXXX escape");
  expect([...propertiesIn("# C:\\users\npath=C:\\\\users")]).toEqual([["path", "C:\\users"]]);
});
