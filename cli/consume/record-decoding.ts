import { TidemarkError } from "#base/errors.ts";
import type { ReadRecord } from "../../client/consumer/read-record.ts";
import type { Decoding } from "../../client/schemas/decoding.ts";
import type { SchemaDecoder } from "../../client/schemas/schema-decoder.ts";
import type { RecordPart } from "../../client/schemas/wire-format.ts";

export type Decodings = Readonly<Partial<Record<RecordPart, Decoding>>>;

/** Decodes the parts of a record that the command prints. */
export class RecordDecoder {
  readonly #decoder: SchemaDecoder;
  readonly #parts: readonly RecordPart[];
  readonly #printsErrors: boolean;

  /** @param printsErrors  Whether the format has a place for the reason why a part cannot be decoded. */
  constructor(
    decoder: SchemaDecoder,
    { parts, printsErrors }: { parts: readonly RecordPart[]; printsErrors: boolean },
  ) {
    this.#decoder = decoder;
    this.#parts = parts;
    this.#printsErrors = printsErrors;
  }

  /** @throws TidemarkError REFUSED if a part cannot be decoded and the format cannot say so. */
  async decode(record: ReadRecord): Promise<Decodings> {
    const decodings: Partial<Record<RecordPart, Decoding>> = {};
    for (const part of this.#parts) {
      const decoding = this.#decoder.decodeCached(record, part) ?? (await this.#decoder.decode(record, part));
      if (decoding.kind === "failed" && !this.#printsErrors) {
        const where = `${record.topic}-${record.partition}: the ${part} at offset ${record.offset}`;
        const advice = `--format json continues past such records, and --${part}-encoding turns decoding off`;
        throw new TidemarkError("REFUSED", `${where}: ${decoding.error}; ${advice}`);
      }
      decodings[part] = decoding;
    }
    return decodings;
  }
}
