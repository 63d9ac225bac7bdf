/** The headers in which Confluent's serializers can put the schema id of a record's key and value. */
export const SCHEMA_ID_HEADERS = { key: "__key_schema_id", value: "__value_schema_id" } as const;
