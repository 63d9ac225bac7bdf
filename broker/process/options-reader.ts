import { TidemarkError } from "#base/errors.ts";
import { parseJson } from "#base/shape.ts";
import type { Address } from "#ports/network.ts";

/** Reads fields, and refuses with the one line that names the file, the field and what it must be. */
export class OptionsReader {
  readonly #source: string;

  constructor(source: string) {
    this.#source = source;
  }

  fail(what: string): never {
    throw new TidemarkError("BAD_INPUT", `${this.#source}: ${what}`);
  }

  json(text: string): unknown {
    const value = parseJson(text);
    return value === undefined ? this.fail("is not valid JSON") : value;
  }

  object(value: unknown, path: string, keys: readonly string[]): Record<string, unknown> {
    if (typeof value !== "object" || value === null || Array.isArray(value)) this.fail(`${path} must be an object`);
    for (const key of Object.keys(value)) if (!keys.includes(key)) this.fail(`${path} has an unknown field "${key}"`);
    return value as Record<string, unknown>;
  }

  text(value: unknown, path: string): string {
    return typeof value === "string" ? value : this.fail(`${path} must be a string`);
  }

  number(value: unknown, path: string, most: number): number {
    const isWhole = Number.isSafeInteger(value) && (value as number) >= 0 && (value as number) <= most;
    return isWhole ? (value as number) : this.fail(`${path} must be an integer from 0 to ${most}`);
  }

  address(value: Record<string, unknown>, path: string): Address {
    return { host: this.text(value["host"], `${path}.host`), port: this.number(value["port"], `${path}.port`, 65_535) };
  }

  map(value: unknown, path: string): Record<string, string> {
    if (typeof value !== "object" || value === null) this.fail(`${path} must be an object`);
    for (const [key, one] of Object.entries(value)) this.text(one, `${path}["${key}"]`);
    return value as Record<string, string>;
  }
}
