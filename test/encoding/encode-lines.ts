/* Responds to each line of check.py with our encoding, or with the reason for a rejection. */
import { createInterface } from "node:readline";
import { isTidemarkError } from "#base/errors.ts";
import { SchemaEncoder } from "../../client/schemas/encoding/schema-encoder.ts";
import { SchemaDecoder } from "../../client/schemas/schema-decoder.ts";
import type { SelectedSchema } from "../../client/schemas/schema-selection.ts";

/** Stored bytes are first decoded, as `consume` prints them. */
type Request = { readonly schema: SelectedSchema; readonly isAvroJson?: boolean; readonly message?: string } & (
  | { readonly json: string }
  | { readonly storedHex: string }
);

async function inputOf(request: Request): Promise<{ json: string; message: string | null }> {
  if ("json" in request) return { json: request.json, message: request.message ?? null };
  const record = { topic: "t", key: null, value: Buffer.from(request.storedHex, "hex"), headers: [] };
  const decoding = await new SchemaDecoder({ fetch: async () => request.schema }).decode(record, "value");
  if (decoding.kind !== "decoded") throw new Error(JSON.stringify(decoding));
  return { json: decoding.json, message: decoding.schema.format === "Protobuf" ? decoding.schema.name : null };
}

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line) as Request;
  const { json, message } = await inputOf(request);
  try {
    const { schema, isAvroJson = false } = request;
    const warnings: string[] = [];
    const warn = (warning: string): void => void warnings.push(warning);
    const encoder = await SchemaEncoder.of({ schema, part: "value", message, isAvroJson, warn });
    console.log(JSON.stringify({ json, hex: encoder.encodeText(json).toString("hex"), warnings }));
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    console.log(JSON.stringify({ json, error: error.message }));
  }
}
