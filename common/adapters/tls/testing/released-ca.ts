import { createHash, generateKeyPairSync, type KeyObject, sign, X509Certificate } from "node:crypto";
import type { KeyPair } from "../authority.ts";
import { bits, element, identifier, sequence, set, text } from "./der.ts";

/* How version 0.7.0 encodes a CA. It is generated for each test, so that the repository holds no private key. */

export const releasedName = (name: string): Buffer => sequence(set(sequence(identifier("2.5.4.3"), text(name))));

export function releasedKeyIdExtension(publicKey: KeyObject): Buffer {
  const hash = createHash("sha256").update(publicKey.export({ format: "der", type: "spki" }));
  return sequence(identifier("2.5.29.14"), element(0x04, element(0x04, hash.digest().subarray(0, 20))));
}

/** Valid from 2020 to 2049. */
export function releasedCa(name: string): KeyPair {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "prime256v1" });
  const [yes, algorithm] = [element(0x01, Buffer.of(0xff)), sequence(identifier("1.2.840.10045.4.3.2"))];
  const integer = (value: number): Buffer => element(0x02, Buffer.of(value));
  const extensions = sequence(
    sequence(identifier("2.5.29.19"), yes, element(0x04, sequence(yes, integer(0)))),
    sequence(identifier("2.5.29.15"), yes, element(0x04, element(0x03, Buffer.of(1, 0b110)))),
    releasedKeyIdExtension(publicKey),
  );
  const body = sequence(
    element(0xa0, integer(2)),
    integer(1),
    algorithm,
    releasedName(name),
    sequence(element(0x17, Buffer.from("200101000000Z")), element(0x17, Buffer.from("491231000000Z"))),
    releasedName(name),
    publicKey.export({ format: "der", type: "spki" }),
    element(0xa3, extensions),
  );
  const certificate = new X509Certificate(sequence(body, algorithm, bits(sign("sha256", body, privateKey))));
  return { certificate: certificate.toString(), key: privateKey.export({ format: "pem", type: "pkcs8" }) as string };
}
