import { clusterSchema } from "../../operator/resources/cluster.ts";
import type { Schema } from "../../operator/resources/schema.ts";
import { topicSchema } from "../../operator/resources/topic.ts";
import { userSchema } from "../../operator/resources/user.ts";

/** Fields whose types Kubernetes or an RFC documents. */
const STANDARD_TYPES = new Set([
  "jwks",
  "conditions",
  "namespaceSelector",
  "podSelector",
  "affinity",
  "tolerations",
  "topologySpreadConstraints",
]);

const INTRODUCTION = [
  "# Custom resources",
  "The API group is `tidemark.dev`, version `v1alpha1`. Its kinds are `Cluster` (`kubectl get tmc`), `Topic` " +
    "(`tmt`) and `User` (`tmu`); `kubectl get tidemark` lists all three. `MetadataShard` is internal: do not change " +
    "or delete one. The CRDs require Kubernetes 1.31 or newer and were tested on 1.34. `make crds` generates this " +
    "page and `crds/` from `operator/resources/`.",
  "",
  "An unknown field in a `spec` is rejected by the ValidatingAdmissionPolicy that comes with the CRDs. An unknown " +
    "field that is already stored, for example after a [rollback](../how-to/upgrading.md#rolling-back), is kept, " +
    "and the operator reports `UnknownField`.",
  "",
  "`tidemark up` reads the same files locally. Fields marked ☸ have an effect on Kubernetes only. " +
    "`≤` gives the maximum length of a string, list or map. The syntax of names, URLs and quantities is validated too.",
  "",
].join("\n");

interface Field {
  readonly path: string;
  readonly schema: Schema;
  readonly isRequired: boolean;
  /** An earlier field of the same type, under which the page lists the type's fields. */
  readonly sameAs: string | undefined;
}

/** The path of the first field of each object type, by the JSON of the type's properties. */
type SeenTypes = Map<string, string>;

/** docs/reference/resources.md: the fields and rules of the schemas. */
export const referencePage = (): string =>
  [
    INTRODUCTION,
    ...pagePart("Cluster", clusterSchema as unknown as Schema),
    ...pagePart("Topic", topicSchema as unknown as Schema),
    ...pagePart("User", userSchema as unknown as Schema),
  ].join("\n");

function pagePart(kind: string, schema: Schema): string[] {
  const { spec = {}, status = {} } = schema.properties ?? {};
  const fields = fieldsOf(spec, "spec", new Map());
  return [
    `## ${kind}\n${schema.description ?? ""}\n`,
    "| field | type and default | description |\n|---|---|---|",
    ...fields.map(specRow),
    "\n### Validation rules",
    ...ruleLines([{ path: kind, schema }, { path: "spec", schema: spec }, ...fields]),
    `\n### Status of a ${kind}`,
    ...fieldsOf(status, "status", new Map()).map(statusLine),
    "",
  ];
}

function fieldsOf(parent: Schema, parentPath: string, seen: SeenTypes): Field[] {
  return Object.entries(parent.properties ?? {}).flatMap(([key, schema]) => {
    const path = `${parentPath}.${key}`;
    const inner = schema.items ?? schema;
    const properties = STANDARD_TYPES.has(key) ? {} : (inner.properties ?? {});
    const type = JSON.stringify(properties);
    const field = { path, schema, isRequired: (parent.required ?? []).includes(key), sameAs: seen.get(type) };
    if (field.sameAs !== undefined || Object.keys(properties).length === 0) return [field];
    seen.set(type, path);
    return [field, ...fieldsOf(inner, inner === schema ? path : `${path}[]`, seen)];
  });
}

const code = (text: unknown): string => `\`${String(text)}\``;

function specRow({ path, schema, isRequired, sameAs }: Field): string {
  const byDefault = schema.default ?? schema["x-tidemark-default"];
  const type = sameAs === undefined ? typeOf(schema) + boundsOf(schema) : `as ${code(sameAs)}`;
  const cells = [
    code(path) + (schema["x-tidemark-kubernetes-only"] === true ? " ☸" : ""),
    type + (isRequired ? "; required" : byDefault === undefined ? "" : `; ${code(JSON.stringify(byDefault))}`),
    (schema.description ?? "").replaceAll("|", "\\|"),
  ];
  return `| ${cells.join(" | ")} |`;
}

const statusLine = ({ path, schema }: Field): string => `- ${code(path)} (${typeOf(schema)}): ${schema.description}`;

function typeOf(schema: Schema): string {
  if (schema.enum !== undefined) return schema.enum.map(code).join(", ");
  if (schema["x-kubernetes-int-or-string"] === true)
    return schema.maximum === undefined ? "quantity" : "integer or string";
  if (schema.patternProperties !== undefined) return "map";
  return schema.type === "array" ? "list" : String(schema.type ?? "object");
}

function boundsOf(schema: Schema): string {
  const { minimum = 0, maximum = Number.MAX_SAFE_INTEGER } = schema;
  if (schema.type === "integer") return maximum === Number.MAX_SAFE_INTEGER ? ` ≥${minimum}` : ` ${minimum}–${maximum}`;
  const length = schema.maxLength ?? schema.maxItems ?? schema.maxProperties;
  return length === undefined || !["string", "list", "map"].includes(typeOf(schema)) ? "" : ` ≤${length}`;
}

/** Each rule once, with the fields that it applies to. */
function ruleLines(fields: readonly Pick<Field, "path" | "schema">[]): string[] {
  const rules = fields.flatMap(({ path, schema }) => [
    ...rulesOf(schema).map((text) => ({ path, text })),
    ...rulesOf(schema.items ?? {}).map((text) => ({ path: `${path}[]`, text })),
  ]);
  const byText = Map.groupBy(rules, ({ text }) => text);
  const byFields = Map.groupBy(byText, ([, group]) => group.map(({ path }) => code(path)).join(", "));
  return Array.from(byFields, ([paths, group]) => `- ${paths}: ${group.map(([text]) => text).join(";\n  ")}`);
}

/** Omits the advice after a rule's semicolon, and syntax rules unless they state a range. Errors have both. */
function rulesOf(schema: Schema): string[] {
  if (typeOf(schema) === "quantity") return [];
  const syntax = `must ${schema["x-tidemark-must"] ?? ""}`;
  const rules = (schema["x-kubernetes-validations"] ?? []).map(({ message }) => message).filter((m) => m !== syntax);
  return [...(/ to \d/.test(syntax) ? [syntax] : []), ...rules].map((rule) => rule.split("; ")[0]!);
}
