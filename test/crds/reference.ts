import { clusterSchema } from "../../operator/resources/cluster.ts";
import type { Schema } from "../../operator/resources/schema.ts";
import { schemaResourceSchema } from "../../operator/resources/schema-resource.ts";
import { topicSchema } from "../../operator/resources/topic.ts";
import { userSchema } from "../../operator/resources/user.ts";
import { DESCRIBED_SUBFIELDS, isKubernetesField, isKubernetesSubfield, STANDARD_TYPES } from "./kubernetes-fields.ts";

const INTRODUCTION = [
  "# Custom resources",
  "The API group is `tidemark.dev`, version `v1alpha1`. Its kinds are `Cluster` (`kubectl get tmc`), `Topic` " +
    "(`tmt`), `User` (`tmu`) and `Schema` (`tmsc`); `kubectl get tidemark` lists all four. " +
    "`MetadataShard` is internal: do not change " +
    "or delete one. The CRDs require Kubernetes 1.31 or newer and were tested on 1.34. `make crds` generates this " +
    "page and `crds/` from `operator/resources/`.",
  "",
  "An unknown field in a `spec` is rejected by the ValidatingAdmissionPolicy that comes with the CRDs. An unknown " +
    "field that is already stored, for example after a [rollback](../how-to/upgrading.md#rolling-back), is kept, " +
    "and the operator reports `UnknownField`.",
  "",
  "`tidemark up` reads the same files locally. Fields marked ☸ have an effect on Kubernetes only. " +
    "`≤` gives the maximum length of a string, list or map. For a field of a Kubernetes type, the tables name the " +
    "supported subfields, which `kubectl explain` describes.",
  "",
  "Further [limits and formats](#limits-and-formats) apply. Invalid names, URLs and quantities are rejected too, " +
    "as are invalid combinations of fields; the error states the rule. " +
    "`kubectl apply --dry-run=server` checks a file without applying it.",
  "",
  "Every status has [`conditions`](conditions.md), and `observedGeneration`, the generation that it describes.",
  "",
].join("\n");

/** The introduction describes these once. */
const COMMON_STATUS_FIELDS: readonly string[] = ["status.observedGeneration", "status.conditions"];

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
export function referencePage(): string {
  const kinds = Object.entries({
    Cluster: clusterSchema,
    Topic: topicSchema,
    User: userSchema,
    Schema: schemaResourceSchema,
  }).map(([kind, schema]) => ({ kind, schema: schema as unknown as Schema }));
  return [
    INTRODUCTION,
    ...kinds.flatMap(({ kind, schema }) => pagePart(kind, schema)),
    "## Limits and formats",
    ...ruleLines(kinds.flatMap(({ kind, schema }) => validatedFields(kind, schema))),
    "",
  ].join("\n");
}

/** Paths begin with the kind, because one list has the rules of all kinds. */
function validatedFields(kind: string, schema: Schema): Pick<Field, "path" | "schema">[] {
  const { spec = {} } = schema.properties ?? {};
  const path = `${kind}.spec`;
  return [{ path: kind, schema }, { path, schema: spec }, ...fieldsOf(spec, path, new Map())];
}

function pagePart(kind: string, schema: Schema): string[] {
  const { spec = {}, status = {} } = schema.properties ?? {};
  const fields = fieldsOf(spec, "spec", new Map());
  return [
    `## ${kind}\n${schema.description ?? ""}\n`,
    "| field | type and default | description |\n|---|---|---|",
    ...fields.filter(({ path }) => !isKubernetesSubfield(path) || DESCRIBED_SUBFIELDS.includes(path)).map(specRow),
    `\n### Status of a ${kind}`,
    ...fieldsOf(status, "status", new Map())
      .filter(({ path }) => !COMMON_STATUS_FIELDS.includes(path))
      .map(statusLine),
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
  // A subfield of a Kubernetes type may have no row to refer to.
  const isReference = sameAs !== undefined && !isKubernetesSubfield(sameAs);
  const type = isReference ? `as ${code(sameAs)}` : typeOf(schema) + boundsOf(schema);
  const subfields =
    isKubernetesField(path) && !isReference ? Object.keys((schema.items ?? schema).properties ?? {}) : [];
  const supported = subfields.length === 0 ? "" : ` Subfields: ${subfields.map(code).join(", ")}.`;
  const cells = [
    code(path) + (schema["x-tidemark-kubernetes-only"] === true ? " ☸" : ""),
    type + (isRequired ? "; required" : byDefault === undefined ? "" : `; ${code(JSON.stringify(byDefault))}`),
    (schema.description ?? "").replaceAll("|", "\\|") + supported,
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

/**
 * The rules that restrict a single value or state a number, without the advice after their semicolon. Errors state the
 * rest: combinations of fields, and syntax rules without a range.
 */
function rulesOf(schema: Schema): string[] {
  if (typeOf(schema) === "quantity") return [];
  const syntax = `must ${schema["x-tidemark-must"] ?? ""}`;
  const rules = (schema["x-kubernetes-validations"] ?? []).map(({ message }) => message).filter((m) => m !== syntax);
  const texts = [...(/ to \d/.test(syntax) ? [syntax] : []), ...rules].map((rule) => rule.split("; ")[0]!);
  return ["object", "list"].includes(typeOf(schema)) ? texts.filter((text) => /\d/.test(text)) : texts;
}
