import forge from "node-forge";

/* DER elements (ITU-T X.690), for tests that need malformed certificates. */

const { asn1 } = forge;

/** @param tag  the whole identifier byte, with its class and its bit for constructed elements. */
export function element(tag: number, ...content: readonly Uint8Array[]): Buffer {
  const encoded = asn1.toDer(asn1.create(tag, asn1.Type.NONE, false, Buffer.concat(content).toString("binary")));
  return Buffer.from(encoded.getBytes(), "binary");
}

export const sequence = (...parts: readonly Uint8Array[]): Buffer => element(0x30, ...parts);
export const set = (...parts: readonly Uint8Array[]): Buffer => element(0x31, ...parts);
export const bits = (content: Uint8Array): Buffer => element(0x03, Uint8Array.of(0), content);
export const text = (value: string): Buffer => element(0x0c, Buffer.from(value));
export const identifier = (dotted: string): Buffer => element(0x06, Buffer.from(asn1.oidToDer(dotted).toHex(), "hex"));
