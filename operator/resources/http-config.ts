import { HTTP_RECORDS_KEY, SCHEMA_REGISTRY_KEY } from "#contract/keys/http-keys.ts";

interface HttpRoutes {
  readonly schemaRegistry?: object;
  readonly records?: boolean;
}

/** The broker configs that `spec.http` sets. Defaults are omitted, so that only a Cluster with these fields rolls. */
export const httpConfigOf = ({ schemaRegistry, records }: HttpRoutes = {}): Record<string, string> => ({
  ...(schemaRegistry === undefined ? {} : { [SCHEMA_REGISTRY_KEY]: "true" }),
  ...(records === false ? { [HTTP_RECORDS_KEY]: "false" } : {}),
});
