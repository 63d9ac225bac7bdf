import { JsonNumber } from "../json-text.ts";
import { connectUnit, decimalUnit, timeUnit } from "../units.ts";
import type { AvroType } from "./model.ts";

/** How a reader interprets the stored number or bytes; null if the type does not say. */
export function unitOf(type: AvroType): string | null {
  // Avro promotes between strings and bytes, so the text "9.99" would be read as a decimal's bytes.
  if (type.kind === "string") return "text";
  if (type.kind !== "int" && type.kind !== "long" && type.kind !== "bytes" && type.kind !== "fixed") return null;
  const { kind, properties } = type;
  const logicalType = properties.get("logicalType");
  if (kind === "bytes" && logicalType === "big-decimal") return "a big-decimal";
  const own =
    logicalType === "decimal" && (kind === "bytes" || kind === "fixed")
      ? decimalUnit(properties.get("scale") ?? new JsonNumber("0"))
      : typeof logicalType === "string"
        ? timeUnit(`${kind}/${logicalType}`)
        : null;
  return own ?? connectUnit({ name: properties.get("connect.name"), parameters: properties.get("connect.parameters") });
}
