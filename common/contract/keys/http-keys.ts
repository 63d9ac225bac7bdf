import type { ConfigKeyDrafts } from "../config-key.ts";

export const SCHEMA_REGISTRY_KEY = "schema.registry.enable";
export const HTTP_RECORDS_KEY = "http.records.enable";

export const REGISTRY_OFF =
  "the schema registry is off; enable it with spec.http.schemaRegistry or `tidemark up --schemas`";

/** The broker keys that select the routes of the HTTP API. They follow the Cluster's `spec.http`. */
export const httpKeys: ConfigKeyDrafts = {
  [HTTP_RECORDS_KEY]: {
    type: "boolean",
    defaultValue: "true",
    doc: "Whether the HTTP API produces and reads records. Set by `spec.http.records`, not in `spec.config`.",
  },
  [SCHEMA_REGISTRY_KEY]: {
    type: "boolean",
    defaultValue: "false",
    doc: "Whether brokers serve the schema registry. Set by `spec.http.schemaRegistry`, not in `spec.config`.",
  },
};

/** The Cluster field that sets each of these keys. */
export const FIELDS_OF_HTTP_KEYS: Readonly<Record<string, string>> = {
  [HTTP_RECORDS_KEY]: "spec.http.records",
  [SCHEMA_REGISTRY_KEY]: "spec.http.schemaRegistry",
};
