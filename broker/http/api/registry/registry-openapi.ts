import { compatibilityLevels, registryModes, schemaTypes } from "#contract/registry.ts";
import { REGISTRY_TYPE } from "../media-types.ts";
import { content, inPath, inQuery, type Json, type OpenApiPart, ref } from "../openapi.ts";
import { type Endpoint, endpoints, hasBody, queryParameters, type RoutedOperation } from "./endpoints.ts";

const string: Json = { type: "string" };
const integer: Json = { type: "integer" };
const boolean: Json = { type: "boolean" };
const listOf = (items: Json): Json => ({ type: "array", items });
const oneOf = (names: readonly string[]): Json => ({ type: "string", enum: names });
const object = (required: Record<string, Json>, optional: Record<string, Json> = {}): Json => ({
  type: "object",
  properties: { ...required, ...optional },
  required: Object.keys(required),
});

const details = {
  schemaType: oneOf(schemaTypes),
  references: listOf(object({ name: string, subject: string, version: integer })),
  metadata: { type: "object" },
  ruleSet: { type: "object" },
  guid: string,
};

const schemas: Record<string, Json> = {
  SubmittedSchema: object({ schema: string }, { ...details, id: integer, version: integer }),
  Schema: object({ schema: string }, { ...details, subject: string }),
  Version: object({ subject: string, version: integer, id: integer, schema: string }, { ...details, deleted: boolean }),
  Level: object({ compatibilityLevel: oneOf(compatibilityLevels) }, { normalize: boolean, inheritsLevel: boolean }),
  NewLevel: object({ compatibility: oneOf(compatibilityLevels) }, { normalize: boolean }),
  SubmittedConfig: object({}, { compatibility: oneOf(compatibilityLevels), normalize: boolean }),
  Mode: object({ mode: oneOf(registryModes) }),
};

const results: Readonly<Record<RoutedOperation, Json>> = {
  register: ref("Version"),
  lookUp: ref("Version"),
  checkCompatibility: object({ is_compatible: boolean }, { messages: listOf(string) }),
  getVersion: ref("Version"),
  listReferrers: listOf(integer),
  getById: ref("Schema"),
  getByGuid: ref("Schema"),
  listSubjectsOfId: listOf(string),
  listVersionsOfId: listOf(object({ subject: string, version: integer })),
  listSubjects: listOf(string),
  listVersions: listOf(integer),
  listSchemas: listOf(ref("Version")),
  listContexts: listOf(string),
  deleteSubject: listOf(integer),
  deleteVersion: integer,
  getConfig: ref("Level"),
  setConfig: ref("NewLevel"),
  deleteConfig: ref("Level"),
  getMode: ref("Mode"),
  setMode: ref("Mode"),
  deleteMode: ref("Mode"),
  setNormalize: ref("NewLevel"),
  getUsage: object({
    usedBytes: integer,
    limitBytes: integer,
    scopeCount: integer,
    scopes: listOf(object({ scope: string, sizeBytes: integer, versionCount: integer, settingCount: integer })),
  }),
  deleteContext: object({ deleted: boolean }),
  acceptLoss: object({ accepted: boolean }),
};

const pathParameters: Readonly<Record<string, Json>> = {
  name: inPath("name", string, "Name of the context."),
  subject: inPath("subject", string, "Name of the subject; :.context:name in another context than the default."),
  version: inPath("version", string, "A version number, or latest."),
  id: inPath("id", integer, "Id of the schema."),
  guid: inPath("guid", string, "GUID of the schema."),
};

const responses = (result: Json): Json => ({
  "200": { description: "The request succeeded.", content: content(REGISTRY_TYPE, result) },
  default: { description: "The request failed.", content: content(REGISTRY_TYPE, ref("Error")) },
});

function describe(endpoint: Endpoint): Json {
  const { method, path, operation, summary, query, isText } = endpoint;
  const setting = operation === "setConfig" ? "SubmittedConfig" : "Mode";
  const body = ref(method === "PUT" ? setting : "SubmittedSchema");
  return {
    summary,
    parameters: [
      ...Object.entries(pathParameters).flatMap(([name, parameter]) => (path.includes(`{${name}}`) ? [parameter] : [])),
      ...query.map((name) => inQuery(name, { type: queryParameters[name].type }, queryParameters[name].description)),
    ],
    ...(hasBody(endpoint) && { requestBody: { required: true, content: content(REGISTRY_TYPE, body) } }),
    responses: responses(isText ? {} : results[operation]),
  };
}

const paths: Record<string, Record<string, Json>> = {
  "/schemas/types": { get: { summary: "List the schema types.", responses: responses(listOf(oneOf(schemaTypes))) } },
  "/v1/metadata/id": {
    get: { summary: "Get the cluster id.", responses: responses(object({ id: string, scope: { type: "object" } })) },
  },
  "/v1/metadata/version": {
    get: { summary: "Get Tidemark's version.", responses: responses(object({ version: string, commitId: string })) },
  },
  ...Object.fromEntries(
    [...Map.groupBy(endpoints, ({ path }) => path)].map(([path, ofPath]) => [
      path,
      Object.fromEntries(ofPath.map((endpoint) => [endpoint.method.toLowerCase(), describe(endpoint)])),
    ]),
  ),
};

/** The registry's part of `/openapi.json`. */
export const registryOpenApi: OpenApiPart = { paths, schemas };
