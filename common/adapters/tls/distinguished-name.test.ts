import { expect, test } from "@jest/globals";
import { element, identifier, sequence, set, text } from "./testing/der.ts";
import { subjectOf } from "./distinguished-name.ts";
import { authorityOf } from "./testing/certificates.ts";
import { X509Certificate } from "node:crypto";

const types = {
  CN: "2.5.4.3",
  O: "2.5.4.10",
  OU: "2.5.4.11",
  DC: "0.9.2342.19200300.100.1.25",
  E: "1.2.840.113549.1.9.1",
} as const;
type Parts = readonly (readonly [keyof typeof types, string])[];

const nameOf = (...parts: readonly Parts[]): Buffer =>
  sequence(...parts.map((part) => set(...part.map(([type, value]) => sequence(identifier(types[type]), text(value))))));

/** As much of a certificate as has a subject. */
const certificateFor = (name: Buffer): { raw: Buffer } => {
  const [nothing, one] = [sequence(), element(0x02, Uint8Array.of(1))];
  return { raw: sequence(sequence(element(0xa0, one), one, nothing, nothing, nothing, name)) };
};

// What Java's X500Principal.getName() says of the same names.
test.each<[string, Buffer]>([
  ["CN=billing,OU=Payments,O=Shop", nameOf([["O", "Shop"]], [["OU", "Payments"]], [["CN", "billing"]])],
  ['CN=a\\,b\\=c\\+d\\"e\\\\f\\<g\\>\\;\\#h', nameOf([["CN", 'a,b=c+d"e\\f<g>;#h']])],
  ["CN=\\ \\ a b\\ ", nameOf([["CN", "  a b "]])],
  ["CN=Zoë 漢", nameOf([["CN", "Zoë 漢"]])],
  [
    "CN=a+OU=b,O=c",
    nameOf(
      [["O", "c"]],
      [
        ["CN", "a"],
        ["OU", "b"],
      ],
    ),
  ],
  ["1.2.840.113549.1.9.1=#0c03614062,DC=shop", nameOf([["DC", "shop"]], [["E", "a@b"]])],
])("the subject is written as %s", (written, name) => {
  expect(subjectOf(certificateFor(name))).toBe(written);
});

test("the subject of a real certificate is read", async () => {
  expect(subjectOf(new X509Certificate((await authorityOf("billing")).certificate))).toBe("CN=billing");
});

test.each([
  ["an indefinite length", Buffer.of(0x30, 0x80, ...nameOf([["CN", "a"]]).subarray(2), 0, 0)],
  ["a tag of two bytes", Buffer.of(0x3f, 0x10, ...nameOf([["CN", "a"]]).subarray(1))],
])("a certificate with %s has no subject", (_, name) => {
  expect(subjectOf(certificateFor(name))).toBeNull();
});

test("a subject with a long run of spaces is read", () => {
  const name = `a${" ".repeat(500_000)}b`;
  expect(subjectOf(certificateFor(nameOf([["CN", name]])))).toBe(`CN=${name}`);
});
