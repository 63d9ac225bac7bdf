import type { RegistryOperation, RegistryOperations } from "#contract/registry.ts";
import type { Route } from "../routes.ts";

/** The query parameters of all endpoints. Each sets the request's field of the same name. */
export const queryParameters = {
  deleted: { type: "boolean", description: "Include soft-deleted versions." },
  deletedOnly: { type: "boolean", description: "List only what is soft-deleted." },
  latestOnly: { type: "boolean", description: "List only the latest version of each subject." },
  permanent: { type: "boolean", description: "Permanently delete what is already soft-deleted." },
  verbose: { type: "boolean", description: "Return the reasons for an incompatibility." },
  defaultToGlobal: { type: "boolean", description: "Return the inherited setting if the subject has none." },
  force: { type: "boolean", description: "Enter IMPORT mode although schemas exist." },
  normalize: { type: "boolean", description: "Write Protobuf map entries that precede a message as map<key, value>." },
  offset: { type: "integer", description: "Skip this number of results." },
  limit: { type: "integer", description: "Return at most this number of results; 0 or -1 returns all." },
  format: { type: "string", description: "serialized returns a Protobuf schema as a base64 descriptor." },
  subject: { type: "string", description: "A subject, which selects the context of the id." },
  subjectPrefix: { type: "string", description: "List only subjects with this prefix." },
} as const;

export type QueryParameter = keyof typeof queryParameters;

/** One route of Confluent's REST API. Each path parameter sets the request's field of the same name. */
export type RoutedOperation = Exclude<RegistryOperation, "declareLevel">;

export interface Endpoint {
  readonly method: Route["method"];
  readonly path: string;
  readonly operation: RoutedOperation;
  readonly summary: string;
  readonly query: readonly QueryParameter[];
  /** The response is the schema's text alone. */
  readonly isText: boolean;
}

/** `route` is a method and a path. */
function endpoint<Operation extends RoutedOperation>(
  route: `${Route["method"]} /${string}`,
  [operation, ...query]: readonly [Operation, ...(QueryParameter & keyof RegistryOperations[Operation])[]],
  summary: string,
): Endpoint {
  const [method, path] = route.split(" ") as [Route["method"], string];
  return { method, path, operation, summary, query, isText: path.endsWith("/schema") };
}

const paged = ["offset", "limit"] as const;
const listing = ["deleted", ...paged] as const;
const SUBJECT = "/subjects/{subject}";
const VERSION = `${SUBJECT}/versions/{version}` as const;
const ID = "/schemas/ids/{id}";

export const endpoints: readonly Endpoint[] = [
  endpoint(`GET ${ID}`, ["getById", "subject", "format"], "Get a schema by its id."),
  endpoint(`GET ${ID}/schema`, ["getById", "subject", "format"], "Get a schema's text by its id."),
  endpoint(`GET ${ID}/subjects`, ["listSubjectsOfId", "subject", ...listing], "List the subjects of a schema."),
  endpoint(`GET ${ID}/versions`, ["listVersionsOfId", "subject", ...listing], "List the versions of a schema."),
  endpoint("GET /schemas/guids/{guid}", ["getByGuid", "format"], "Get a schema by its GUID."),
  endpoint("GET /schemas", ["listSchemas", "subjectPrefix", "latestOnly", ...listing], "List schemas."),
  endpoint("GET /subjects", ["listSubjects", "subjectPrefix", "deletedOnly", ...listing], "List subjects."),
  endpoint(`POST ${SUBJECT}`, ["lookUp", "deleted", "format", "normalize"], "Look up a schema in a subject."),
  endpoint(`DELETE ${SUBJECT}`, ["deleteSubject", "permanent"], "Delete all versions of a subject."),
  endpoint(`GET ${SUBJECT}/versions`, ["listVersions", "deletedOnly", ...listing], "List a subject's versions."),
  endpoint(`POST ${SUBJECT}/versions`, ["register", "format", "normalize"], "Register a schema."),
  endpoint(`GET ${VERSION}`, ["getVersion", "deleted", "format"], "Get a version."),
  endpoint(`DELETE ${VERSION}`, ["deleteVersion", "permanent"], "Delete a version."),
  endpoint(`GET ${VERSION}/schema`, ["getVersion", "deleted", "format"], "Get a version's text."),
  endpoint(`GET ${VERSION}/referencedby`, ["listReferrers", ...paged], "List the ids that reference a version."),
  endpoint(
    `POST /compatibility${SUBJECT}/versions`,
    ["checkCompatibility", "verbose", "normalize"],
    "Check a schema as a registration would.",
  ),
  endpoint(
    `POST /compatibility${VERSION}`,
    ["checkCompatibility", "verbose", "normalize"],
    "Check a schema against one version.",
  ),
  endpoint("GET /contexts", ["listContexts", ...paged], "List contexts."),
  endpoint("DELETE /contexts/{name}", ["deleteContext"], "Delete a context that has no versions."),
  endpoint("GET /schemas/usage", ["getUsage", ...paged], "List the memory usage of subjects and contexts."),
  endpoint("DELETE /schemas/loss", ["acceptLoss"], "Accept a loss of schemas, so that unknown ids return 404."),
  ...(["", "/{subject}"] as const).flatMap((suffix) => {
    const whose = suffix === "" ? "the global" : "a subject's";
    return [
      endpoint(`GET /config${suffix}`, ["getConfig", "defaultToGlobal"], `Get ${whose} compatibility level.`),
      endpoint(`PUT /config${suffix}`, ["setConfig"], `Set ${whose} compatibility level.`),
      endpoint(`DELETE /config${suffix}`, ["deleteConfig"], `Reset ${whose} compatibility level.`),
      endpoint(`GET /mode${suffix}`, ["getMode", "defaultToGlobal"], `Get ${whose} mode.`),
      endpoint(`PUT /mode${suffix}`, ["setMode", "force"], `Set ${whose} mode.`),
      endpoint(`DELETE /mode${suffix}`, ["deleteMode"], `Reset ${whose} mode.`),
    ];
  }),
];

export const hasBody = ({ method }: Endpoint): boolean => method === "POST" || method === "PUT";
