import { isObject } from "#base/shape.ts";
import { brokerConfigKeys, groupConfigKeys, topicConfigKeys } from "#contract/config-keys.ts";
import type { Schema } from "../../../operator/resources/schema.ts";
import { SPEC_SCHEMAS } from "../../../operator/resources/unknown-fields.ts";
import { isAllowedAnnotation, isAllowedLabel, NAME_FIELDS, OPAQUE_FIELDS, TEXT_FIELDS } from "./allowed-fields.ts";
import { maskOf } from "./secret-masks.ts";

export const OMITTED = "(omitted)";

const TIME_FIELD = /(?:Time|Timestamp|At)$/;
const SYSTEM_PATH = /^\/(?:app|etc|tmp|usr|var)\/[\w./-]*$/;
const SECRET_FIELD = /(?:password|secret|token)$/i;
/** Deeper values are omitted, because one of them could otherwise overflow the stack and end the collection. */
const DEPTH_MAX = 64;

/** A supported key, with a value that cannot be anything but a number, a boolean or one of the key's choices. */
function isAllowedConfig(key: string, value: unknown): boolean {
  const known = brokerConfigKeys.get(key) ?? topicConfigKeys.get(key) ?? groupConfigKeys.get(key);
  if (known === undefined || isObject(value)) return false;
  const isChoice = (part: string): boolean => known.oneOf?.includes(part.trim()) === true;
  return /^(?:[-\d.,:* ]*|true|false)$/.test(String(value)) || String(value).split(",").every(isChoice);
}

/** The rule for the entries of a map with user-defined keys; null for any other field. */
function entryRuleOf(field: string): ((key: string, value: unknown) => boolean) | null {
  if (/annotations$/i.test(field)) return isAllowedAnnotation;
  if (/labels$/i.test(field) || field === "nodeSelector") return isAllowedLabel;
  return ["config", "copiedConfig", "keptConfig"].includes(field) ? isAllowedConfig : null;
}

const isContainer = (value: unknown): value is object => typeof value === "object" && value !== null;

const mapValues = (object: object, change: (value: unknown, key: string) => unknown): Record<string, unknown> =>
  Object.fromEntries(Object.entries(object).map(([key, value]) => [key, change(value, key)]));

/**
 * Removes secrets in two passes. `allowed` keeps the allowed fields of each document, and remembers the values that
 * may be secret. `masker` then masks those values in all documents, because an Event or a log line may quote them.
 */
export class Redactor {
  readonly #secrets = new Set<string>();
  readonly #names = new Set<string>();

  /** Remembers every string in the value as a secret. */
  omit(value: unknown): typeof OMITTED {
    const pending = [value];
    for (const part of pending) {
      if (typeof part === "string") {
        this.#secrets.add(part);
        // The value of `--flag=value`.
        if (part.startsWith("-")) this.#secrets.add(part.slice(part.indexOf("=") + 1));
      } else if (isContainer(part)) {
        for (const nested of Object.values(part)) pending.push(nested);
      }
    }
    return OMITTED;
  }

  /** A copy of the value with its numbers, booleans and allowed strings. */
  allowed(value: unknown, field = "", depth = 0): unknown {
    if (value === null || value === undefined || typeof value === "boolean") return value;
    if (OPAQUE_FIELDS.has(field) || depth > DEPTH_MAX) return this.omit(value);
    if (Array.isArray(value)) return value.map((item) => this.allowed(item, field, depth + 1));
    if (isObject(value)) return this.#allowedObject(value, field, depth);
    if (SECRET_FIELD.test(field)) return OMITTED;
    if (typeof value !== "string" || TEXT_FIELDS.has(field) || TIME_FIELD.test(field)) return value;
    if (!NAME_FIELDS.has(field)) return OMITTED;
    this.#names.add(value);
    return value;
  }

  /** Call it after `allowed` has seen every document. It masks the strings of a JSON value. */
  masker(): <T>(value: T) => T {
    // An environment variable, an argument or an annotation often repeats a name, an image or a path.
    const mask = maskOf([...this.#secrets].filter((value) => !this.#names.has(value) && !SYSTEM_PATH.test(value)));
    const masked = (value: unknown): unknown => {
      if (typeof value === "string") return mask(value);
      if (Array.isArray(value)) return value.map(masked);
      return isObject(value) ? mapValues(value, masked) : value;
    };
    return <T>(value: T): T => masked(value) as T;
  }

  #allowedObject(object: Record<string, unknown>, field: string, depth: number): unknown {
    const isAllowed = entryRuleOf(field);
    if (isAllowed !== null) {
      return mapValues(object, (value, key) => {
        const isNested = isContainer(value) && Object.values(value).some(isContainer);
        if (isNested || !isAllowed(key, value)) return /labels$/i.test(field) ? OMITTED : this.omit(value);
        this.#names.add(String(value));
        return value;
      });
    }
    const schema = SPEC_SCHEMAS.get(String(object["kind"]));
    const { managedFields: _, ...fields } = object;
    return mapValues(fields, (value, key) => {
      // A termination message is the output of any container.
      if (field === "terminated" && key === "message") return OMITTED;
      const declared = key === "spec" && schema !== undefined ? this.#declared(value, schema) : value;
      return this.allowed(declared, key, depth + 1);
    });
  }

  /** The API server stores the unknown fields of a spec, whatever they contain. */
  #declared(value: unknown, { items, properties }: Schema): unknown {
    if (items !== undefined && Array.isArray(value)) return value.map((item) => this.#declared(item, items));
    if (properties === undefined || !isObject(value)) return value;
    return mapValues(value, (part, key) =>
      Object.hasOwn(properties, key) ? this.#declared(part, properties[key] ?? {}) : this.omit(part),
    );
  }
}
