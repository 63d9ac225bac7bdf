import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { parse } from "yaml";
import { EXCHANGE_PROTOCOL } from "#adapters/exchange-request.ts";
import type { ConfigKey } from "#contract/config-key.ts";
import { brokerConfigKeys, topicConfigKeys } from "#contract/config-keys.ts";
import { CONTRACT_VERSION } from "#contract/control.ts";
import * as internalRoutes from "#contract/internal-routes.ts";
import { RegistryErrorCode } from "#contract/registry.ts";
import { handlers } from "../../broker/handlers/table.ts";
import { openApiOf } from "../../broker/http/api/openapi.ts";
import { endpoints } from "../../broker/http/api/registry/endpoints.ts";
import { registryOpenApi } from "../../broker/http/api/registry/registry-openapi.ts";
import { routesOf } from "../../broker/http/api/routes.ts";
import { FrameKind, REPLICATION_VERSION } from "../../broker/replication/transport/frames.ts";
import { knownMetrics } from "../../tools/generate/registry.ts";
import { FIRST_FORMAT } from "../../controller/machine/stored-format.ts";
import { root } from "../harness/root.ts";
import { acceptedSurface } from "./accepted.ts";
import { commandSurface } from "./command-surface.ts";
import { packageSurface } from "./package-surface.ts";
import { reasonSurface } from "./reason-surface.ts";
import { givenBy, type JsonSchema, type Resolve, takenBy } from "./schema-surface.ts";
import { merged, type Surface } from "./surface.ts";
import { FIRST_OWN_API_KEY, wireFacts } from "./wire-surface.ts";

const read = (name: string): string => readFileSync(path.join(root, name), "utf8");

function kafkaSurface(): Surface {
  const facts: Record<string, string> = {};
  for (const { api, advertised } of handlers) {
    const name = `Kafka API ${api.name} (${api.key})`;
    facts[name] = "";
    facts[`${name} oldest version`] = `≥ ${advertised.min}`;
    facts[`${name} newest version`] = `≤ ${advertised.max}`;
    if (api.key >= FIRST_OWN_API_KEY) Object.assign(facts, wireFacts(name, api, advertised));
  }
  return { facts, demands: {} };
}

/** The scopes in which a key can be changed. A key must keep every scope that a release allowed. */
const CHANGERS = { readOnly: [], clusterWide: ["all brokers"], perBroker: ["all brokers", "each broker"] } as const;

function configSurface(kind: string, keys: ReadonlyMap<string, ConfigKey>): Surface {
  const facts: Record<string, string> = {};
  const demands: Record<string, string[]> = {};
  for (const key of keys.values()) {
    const name = `${kind} config ${key.name}`;
    facts[name] = key.type;
    facts[`${name} default`] = String(key.defaultValue);
    if (key.synonyms.length > 0) {
      facts[`${name} falls back to`] = key.synonyms.map(({ key: other, factor }) => `${other} × ${factor}`).join(", ");
    }
    if (key.least !== undefined) facts[`${name} least`] = `≥ ${key.least}`;
    if (key.most !== undefined) facts[`${name} most`] = `≤ ${key.most}`;
    for (const who of CHANGERS[key.update]) facts[`${name} changes for ${who}`] = "";
    for (const word of key.oneOf ?? []) facts[`${name} ${word}`] = "";
    if (key.oneOf !== undefined) demands[name] = ["one of certain words"];
    if (key.except !== undefined) demands[name] = [`not ${key.except}`];
  }
  return { facts, demands };
}

interface Definition {
  readonly spec: {
    readonly scope: string;
    readonly names: { readonly kind: string; readonly plural: string; readonly shortNames?: readonly string[] };
    readonly versions: readonly { readonly name: string; readonly schema: { readonly openAPIV3Schema: JsonSchema } }[];
  };
}

/** Custom resources as Kubernetes is told of them. */
function resourceSurface(): Surface {
  const files = readdirSync(path.join(root, "crds")).filter((file) => /(?<!-policy)\.yaml$/.test(file));
  return merged(
    files.flatMap((file) => {
      const { names, scope, versions } = (parse(read(`crds/${file}`)) as Definition).spec;
      const words = [names.plural, ...(names.shortNames ?? [])].map((word) => [`kubectl get ${word}`, names.kind]);
      const own = { facts: { ...Object.fromEntries(words), [`${names.kind} scope`]: scope }, demands: {} };
      return [own, ...versions.map(({ name, schema }) => takenBy(`${names.kind} ${name}`, schema.openAPIV3Schema))];
    }),
  );
}

/** Where something stands in a document, as `#/definitions/texts` names it. */
const resolverOf =
  (document: unknown): Resolve =>
  (reference) =>
    reference
      .split("/")
      .slice(1)
      .reduce((at, key) => (at as Record<string, unknown>)[key], document) as JsonSchema;

function chartSurface(): Surface {
  const facts: Record<string, string> = {};
  const visit = (name: string, value: unknown): void => {
    const isMap = typeof value === "object" && value !== null && !Array.isArray(value) && Object.keys(value).length > 0;
    if (isMap) for (const [key, part] of Object.entries(value)) visit(`${name}.${key}`, part);
    else facts[`${name} default`] = JSON.stringify(value);
  };
  for (const [key, value] of Object.entries(parse(read("charts/tidemark/values.yaml")) as object)) {
    visit(`.Values.${key}`, value);
  }
  const schema = JSON.parse(read("charts/tidemark/values.schema.json")) as JsonSchema;
  return merged([takenBy(".Values", schema, resolverOf(schema)), { facts, demands: {} }]);
}

interface Operation {
  readonly parameters?: readonly { readonly name: string; readonly in: string; readonly schema: JsonSchema }[];
  readonly requestBody?: Media;
  readonly responses: Readonly<Record<string, Media>>;
}
interface Media {
  readonly content?: Readonly<Record<string, { readonly schema: JsonSchema }>>;
}

/** Pages for applications: that they are there by their table, what they take and give by their own description. */
function httpSurface(): Surface {
  const routes = [...routesOf({ hasRecords: true }), ...endpoints];
  const openApi = openApiOf(routes, registryOpenApi);
  const resolve = resolverOf(openApi);
  const paths = openApi["paths"] as unknown as Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  const contentOf = (name: string, media: Media | undefined, by: typeof takenBy): Surface[] =>
    Object.entries(media?.content ?? {}).map(([type, { schema }]) => by(`${name} ${type}`, schema, resolve));
  return merged(
    routes.flatMap(({ method, path: page }) => {
      const name = `HTTP API ${method} ${page}`;
      const operation = paths[page]?.[method.toLowerCase()];
      return [
        { facts: { [name]: "" }, demands: {} },
        ...(operation?.parameters ?? []).map((one) => takenBy(`${name} ${one.in} ${one.name}`, one.schema, resolve)),
        ...contentOf(`${name} takes`, operation?.requestBody, takenBy),
        ...Object.entries(operation?.responses ?? {}).flatMap(([status, media]) =>
          contentOf(`${name} answers ${status}`, media, givenBy),
        ),
      ];
    }),
  );
}

/** Confluent's clients act on these codes. */
function registryErrorSurface(): Surface {
  const facts = Object.values(RegistryErrorCode).map((code) => [`schema registry error code ${code}`, ""]);
  return { facts: Object.fromEntries(facts) as Record<string, string>, demands: {} };
}

function metricSurface(): Surface {
  const facts = knownMetrics().flatMap(({ from, name, type, labels }) => [
    [`metric ${name} of the ${from}`, type],
    ...labels.map((label) => [`metric ${name} of the ${from} label ${label}`, ""]),
  ]);
  return { facts: Object.fromEntries(facts) as Record<string, string>, demands: {} };
}

/** The Makefile's internal variables, which users do not set on the command line. */
const OWN_VARIABLES = new Set(["BIN", "NODE", "JEST", "SHELL", "MAKE", "CURDIR", "MAKEFILE_LIST"]);

/** Targets with the variables that they read. */
function makeSurface(): Surface {
  const facts: Record<string, string> = {};
  for (const [, target, recipe = ""] of read("Makefile").matchAll(/^([a-z][\w-]*):.*\n((?:\t.*\n)*)/gm)) {
    facts[`make ${target}`] = "";
    const variables = [...recipe.matchAll(/\$\(([A-Z_]+)\)/g)].map(([, name = ""]) => name);
    for (const name of variables.filter((one) => !OWN_VARIABLES.has(one))) facts[`make ${target} ${name}=`] = "";
  }
  return { facts, demands: {} };
}

/** What processes of one cluster say to each other, and how they store it: every one of a roll has to be the same. */
function processSurface(): Surface {
  const named = {
    "contract between controller and brokers": CONTRACT_VERSION,
    "replication between brokers": REPLICATION_VERSION,
    "stored changes of the controller": FIRST_FORMAT,
    "upgrade to an exchange": EXCHANGE_PROTOCOL,
    ...Object.fromEntries(Object.entries(FrameKind).map(([name, kind]) => [`replication frame ${name}`, kind])),
    "path of control": internalRoutes.CONTROL_PATH,
    "path of a controller's announcement": internalRoutes.ANNOUNCE_PATH,
    "path of the incarnation": internalRoutes.INCARNATION_PATH,
    "path of replication": internalRoutes.REPLICATION_PATH,
    "path of Kafka's protocol": internalRoutes.KAFKA_PATH,
  };
  const facts = Object.entries(named).map(([name, value]) => [`between processes: ${name}`, String(value)]);
  return { facts: Object.fromEntries(facts) as Record<string, string>, demands: {} };
}

/**
 * All that can be read from the code, by the file in released/ that holds what was. Each is given what was; null while
 * that is written.
 */
export const codeSurfaces: Readonly<Record<string, (released: Surface | null) => Surface>> = {
  commands: commandSurface,
  kafka: kafkaSurface,
  configs: () => merged([configSurface("topic", topicConfigKeys), configSurface("broker", brokerConfigKeys)]),
  resources: resourceSurface,
  accepted: acceptedSurface,
  chart: chartSurface,
  http: () => merged([httpSurface(), registryErrorSurface()]),
  metrics: metricSurface,
  make: makeSurface,
  processes: processSurface,
  reasons: () => reasonSurface(root),
  exports: () => packageSurface(root),
};
