/*
 * The description of the API for programs: OpenAPI 3.1, with schemas in JSON Schema 2020-12. Tests compare its paths
 * with the routes, and check that its schemas accept the same bodies as the pages.
 */

export type Json = string | number | boolean | null | readonly Json[] | { readonly [name: string]: Json };

/** Operations by path and lower-case method, and the schemas that they refer to. */
export interface OpenApiPart {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Json>>>>;
  readonly schemas: Readonly<Record<string, Json>>;
}

const V2 = "application/vnd.kafka.v2+json";
const NDJSON = "application/x-ndjson";

const object = (properties: { readonly [name: string]: Json }, required = Object.keys(properties)): Json => ({
  type: "object",
  properties,
  required,
  additionalProperties: false,
});

export const ref = (name: string): Json => ({ $ref: `#/components/schemas/${name}` });
export const content = (type: string, schema: Json): Json => ({ [type]: { schema } });
const answer = (description: string, schema: Json): Json => ({ description, content: content(V2, schema) });
const refused: Json = { description: "The request failed.", content: content(V2, ref("Error")) };

export const inPath = (name: string, schema: Json, description: string): Json => ({
  name,
  in: "path",
  required: true,
  schema,
  description,
});
export const inQuery = (name: string, schema: Json, description: string): Json => ({
  name,
  in: "query",
  schema,
  description,
});

const topic = inPath("topic", { type: "string" }, "Name of the topic.");
const partition = inPath("partition", { type: "integer", minimum: 0 }, "Partition number.");
const format = inQuery(
  "format",
  { type: "string", enum: ["json", "text", "binary"], default: "json" },
  "Encoding of keys and values in each line.",
);
const commitMode: Json = { type: "string", enum: ["confirmed", "sent"] };
const reading: readonly Json[] = [
  inQuery(
    "from",
    { type: "string" },
    "Start position: beginning, end, an offset (requires partition), or time: followed by a timestamp.",
  ),
  inQuery("partition", { type: "integer", minimum: 0 }, "Read only this partition."),
  inQuery("limit", { type: "integer", minimum: 1 }, "Stop after this number of records."),
  inQuery("group", { type: "string" }, "Start at this group's committed offsets."),
  inQuery(
    "commit",
    commitMode,
    "What the group commits: what the client confirms, or what the broker has sent. Required with group, except for " +
      "events, whose default is confirmed.",
  ),
  { name: "Tidemark-Commit", in: "header", schema: commitMode, description: "Alternative to commit." },
  format,
];

const produced: Json = {
  "200": answer("The partition and offset of each record, or its error.", ref("Produced")),
  default: refused,
};

/** The schema of a produce request in each format. */
const embedded = { json: "JsonRecords", binary: "BinaryRecords", text: "TextRecords" } as const;

const records = (suffix: string): Json => ({
  required: true,
  content: Object.fromEntries(
    Object.entries(embedded).map(([name, schema]) => [
      `application/vnd.kafka.${name}.v2+json`,
      { schema: ref(schema + suffix) },
    ]),
  ),
});

const get = (summary: string, parameters: readonly Json[], success: Json): Json => ({
  summary,
  parameters,
  responses: { "200": success, default: refused },
});

const paths: OpenApiPart["paths"] = {
  "/": { get: get("Check that the broker is serving requests.", [], answer("Nothing.", object({}))) },
  "/topics": { get: get("List topic names.", [], answer("Sorted.", { type: "array", items: { type: "string" } })) },
  "/topics/{topic}": {
    get: get("Get a topic's configuration and partitions.", [topic], answer("The topic.", ref("Topic"))),
    post: {
      summary: "Produce records. A record without a partition is assigned one by its key hash, if it has a key.",
      parameters: [topic],
      requestBody: records(""),
      responses: produced,
    },
  },
  "/topics/{topic}/partitions": {
    get: get(
      "List the partitions of a topic.",
      [topic],
      answer("The partitions, in order.", { type: "array", items: ref("Partition") }),
    ),
  },
  "/topics/{topic}/partitions/{partition}": {
    get: get("Get a partition.", [topic, partition], answer("The partition.", ref("Partition"))),
    post: {
      summary: "Produce records to a partition.",
      parameters: [topic, partition],
      requestBody: records("OfPartition"),
      responses: produced,
    },
  },
  "/topics/{topic}/partitions/{partition}/offsets": {
    get: get("Get the start and end offsets of a partition.", [topic, partition], answer("Offsets.", ref("Offsets"))),
  },
  "/topics/{topic}/events": {
    get: get(
      "Stream records as server-sent events, from the end of the log or from the client's last event.",
      [
        topic,
        ...reading,
        {
          name: "Last-Event-ID",
          in: "header",
          schema: { type: "string" },
          description: "Id of the last event received.",
        },
        inQuery(
          "last_event_id",
          { type: "string" },
          "Alternative to Last-Event-ID, for clients that cannot set the header.",
        ),
      ],
      {
        description: "Events whose data is one record as a line of JSON.",
        content: content("text/event-stream", { type: "string" }),
      },
    ),
  },
  "/topics/{topic}/records": {
    get: get(
      "Read records as lines of JSON, optionally following new records.",
      [
        topic,
        ...reading,
        inQuery("follow", { type: "boolean", default: false }, "Continue with new records after the end of the log."),
      ],
      { description: "One record per line.", content: content(NDJSON, ref("Line")) },
    ),
    post: {
      summary: "Produce a stream of records as lines of JSON.",
      parameters: [topic, format],
      requestBody: { required: true, content: content(NDJSON, ref("Line")) },
      responses: {
        "200": { description: "One line per batch.", content: content(NDJSON, ref("Batch")) },
        default: refused,
      },
    },
  },
  "/topics/{topic}/groups/{group}/offsets": {
    post: {
      summary: "Commit a group's offsets, to confirm the records that the client has processed.",
      parameters: [topic, inPath("group", { type: "string" }, "Group id.")],
      requestBody: {
        required: true,
        content: content("application/json", {
          oneOf: [ref("GroupOffsets"), object({ last_event_id: { type: "string" } })],
        }),
      },
      responses: { "200": answer("The committed offsets.", ref("GroupOffsets")), default: refused },
    },
  },
  "/brokers": {
    get: get("List the ids of the available brokers.", [], answer("The broker ids, in order.", ref("Brokers"))),
  },
  "/openapi.json": {
    get: get("Get this OpenAPI document.", [], {
      description: "OpenAPI 3.1.",
      content: content(V2, { type: "object" }),
    }),
  },
};

const integer: Json = { type: "integer" };
const index: Json = { type: "integer", minimum: 0 };
const text: Json = { type: ["string", "null"] };
const base64: Json = {
  type: ["string", "null"],
  contentEncoding: "base64",
  pattern: "^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2,3})?={0,2}$",
};

function recordsSchema(embeds: Json, hasPartition: boolean): Json {
  const own = hasPartition ? { partition: { type: ["integer", "null"], minimum: 0, maximum: 0x7fff_ffff } } : {};
  const list = {
    type: "array",
    minItems: 1,
    maxItems: 50_000,
    items: object({ key: embeds, value: embeds, ...own }, []),
  };
  const none: Json = { type: "null" };
  const schemas = { key_schema: none, key_schema_id: none, value_schema: none, value_schema_id: none };
  return object({ records: list, ...schemas }, ["records"]);
}

const embeds: Readonly<Record<keyof typeof embedded, Json>> = { json: {}, binary: base64, text };

const produceSchemas = Object.fromEntries(
  (["json", "binary", "text"] as const).flatMap((name) => [
    [embedded[name], recordsSchema(embeds[name], true)],
    [`${embedded[name]}OfPartition`, recordsSchema(embeds[name], false)],
  ]),
);

const partitionSchema = object({
  partition: integer,
  leader: integer,
  replicas: {
    type: "array",
    items: object({ broker: integer, leader: { type: "boolean" }, in_sync: { type: "boolean" } }),
  },
});

const lineSchema = object(
  {
    partition: { type: ["integer", "null"], minimum: 0 },
    offset: integer,
    timestamp: { type: ["integer", "null"], minimum: -1 },
    key: {},
    key_text: { type: "string" },
    key_base64: base64,
    value: {},
    value_text: { type: "string" },
    value_base64: base64,
    headers: {
      type: "array",
      items: object({ key: { type: "string" }, key_base64: base64, value: text, value_base64: base64 }, ["key"]),
    },
  },
  [],
);

const schemas: OpenApiPart["schemas"] = {
  ...produceSchemas,
  Line: lineSchema,
  Batch: object({ partition: integer, offset: integer, count: integer, error_code: integer, error: text }, []),
  Produced: object({
    offsets: {
      type: "array",
      items: object({
        partition: { type: ["integer", "null"] },
        offset: { type: ["integer", "null"] },
        error_code: { type: ["integer", "null"] },
        error: text,
      }),
    },
    key_schema_id: { type: "null" },
    value_schema_id: { type: "null" },
  }),
  Topic: object({
    name: { type: "string" },
    configs: { type: "object", additionalProperties: text },
    partitions: { type: "array", items: partitionSchema },
  }),
  Partition: partitionSchema,
  Offsets: object({ beginning_offset: integer, end_offset: integer }),
  GroupOffsets: object({
    offsets: { type: "array", minItems: 1, items: object({ partition: index, next_offset: index }) },
  }),
  Brokers: object({ brokers: { type: "array", items: integer } }),
  Error: object({ error_code: integer, message: { type: "string" } }),
};

/** The document of the `served` routes. It names no server, because a client gets it from the server that it uses. */
export function openApiOf(
  served: readonly { readonly method: string; readonly path: string }[],
  extension?: OpenApiPart,
): { readonly [name: string]: Json } {
  const known = { ...paths, ...extension?.paths };
  const described: Record<string, Record<string, Json>> = {};
  for (const { method, path } of served) {
    const name = method.toLowerCase();
    (described[path] ??= {})[name] = known[path]?.[name] ?? null;
  }
  return {
    openapi: "3.1.1",
    info: {
      title: "Tidemark HTTP API",
      version: "2",
      description: "Produce records as with REST Proxy v2; read records as server-sent events or lines of JSON.",
    },
    paths: described,
    components: { schemas: { ...schemas, ...extension?.schemas } },
  };
}
