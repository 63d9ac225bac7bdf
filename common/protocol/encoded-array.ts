import { assert } from "../base/assert.ts";
import type { Api } from "./api.ts";
import { compileWriter } from "./codec.ts";
import { Writer } from "./writer.ts";

type WriteElement = ReturnType<typeof compileWriter>;

/** By API, field and version. */
const compiled = new Map<string, WriteElement>();

/**
 * An array at the top level of a response, whose elements are encoded as they are added. Writers take it in place of
 * the array.
 */
export class EncodedArray {
  length = 0;
  sizeBytes = 0;
  readonly encoded: Uint8Array[] = [];
  readonly #write: WriteElement;

  constructor(api: Api, { field, version }: { field: string; version: number }) {
    const name = `${api.name}Response.${field}`;
    const shape = api.response[field]?.element?.shape;
    assert(shape !== undefined, `${name} is an array of structs`);
    const key = `${name} ${version}`;
    this.#write = compiled.get(key) ?? compileWriter(shape, { name, version, isFlexible: api.isFlexible(version) });
    compiled.set(key, this.#write);
  }

  add(elements: readonly unknown[]): void {
    const writer = new Writer();
    writer.cutsStrings = true;
    for (const element of elements) this.#write(writer, element);
    // A copy, because the writer's buffer may be twice as large.
    this.encoded.push(Buffer.concat(writer.chunks()));
    this.length += elements.length;
    this.sizeBytes += writer.sizeBytes;
  }
}
