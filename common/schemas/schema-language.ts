/** A schema's text, with the texts that it needs. */
export interface SchemaSource {
  readonly text: string;
  /** Every schema that is referenced, directly or not. Each occurs once, after the schemas that it references. */
  readonly references: readonly { readonly name: string; readonly text: string }[];
}

/**
 * Two schemas are the same if `normalized` is equal, and either `form` differs or `formOnly` is equal too.
 * Only Protobuf has two forms: a descriptor that was derived from text lacks the custom options.
 */
export interface CanonicalSchema {
  /** The text that the registry stores and returns. */
  readonly text: string;
  /** Equal for schemas that differ only in spelling, such as white space or the order of properties. */
  readonly normalized: string;
  readonly form: "text" | "serialized";
  /** The normalized parts that the other form lacks. */
  readonly formOnly: string;
}

/** For a Protobuf schema in which the spelling of a map decides which message a record's indexes name. */
export interface MessageIndexing {
  /** The text to store, in which the messages have the indexes that the submitter writes. */
  readonly text: string;
  /** The map entries that change an index. Two texts are the same schema only if these are equal. */
  readonly countedEntries: string;
  /** Normalized forms that differ only in the positions of entries that the submitter does not count. */
  readonly equivalents: readonly string[];
}

/** One reason why a reader cannot read a writer's data. */
export interface Incompatibility {
  /** The rule's name, such as READER_FIELD_MISSING_DEFAULT_VALUE. */
  readonly rule: string;
  /** The field or type, as the schema's author would name it. */
  readonly path: string;
  /** A clause in lower case, without a full stop. */
  readonly problem: string;
  /** How to change the new schema. It continues "To make it compatible, ", without a full stop. */
  readonly remedy: string;
}

/** The functions of one schema type. All are pure, and throw TidemarkError BAD_INPUT for an invalid schema. */
export interface SchemaLanguage<Parsed> {
  parse(source: SchemaSource): Parsed;
  /** The first rule that the schema violates, among those that only new schemas must follow; otherwise null. */
  violation?(schema: Parsed): string | null;
  canonical(schema: Parsed): CanonicalSchema;
  indexing?(schema: Parsed, request: { normalize: boolean }): MessageIndexing | null;
  /** Returns the schema in one of its forms. */
  print(schema: Parsed, form: CanonicalSchema["form"]): string;
  /** Empty if `reader` can read all data of `writer`. `changed` says which of them is the new schema. */
  incompatibilities(pair: {
    readonly reader: Parsed;
    readonly writer: Parsed;
    readonly changed: "reader" | "writer";
    /** Also reports a value that the reader would read in another unit (units.ts), truncate or drop. */
    readonly comparesValues?: boolean;
  }): Incompatibility[];
}
