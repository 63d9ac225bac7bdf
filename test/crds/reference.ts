import { clusterSchema } from "../../operator/resources/cluster.ts";
import type { Schema } from "../../operator/resources/schema.ts";
import { topicSchema } from "../../operator/resources/topic.ts";
import { userSchema } from "../../operator/resources/user.ts";

/** Fields that are copied from Kubernetes: its own documents explain what is in them. */
const AS_IN_A_POD = new Set(["affinity", "tolerations", "topologySpreadConstraints"]);

const INTRODUCTION = [
  "# Custom resources",
  "The API group is `tidemark.dev`, version `v1alpha1`. Its kinds are `Cluster` (`kubectl get tmc`), `Topic` " +
    "(`tmt`) and `User` (`tmu`); `kubectl get tidemark` lists all three. `MetadataShard` is internal: do not change " +
    "or delete one. The CRDs require Kubernetes 1.30 or newer and were tested on 1.34. `make crds` generates this " +
    "page and `crds/` from `operator/resources/`.",
  "",
  "An unknown field in a `spec` is rejected by the ValidatingAdmissionPolicy that comes with the CRDs. An unknown " +
    "field that is already stored, for example after a [rollback](../how-to/upgrading.md#rolling-back), is kept, " +
    "and the operator reports `UnknownField`.",
  "",
  "`tidemark up` reads the same files locally. Fields marked ☸ have an effect on Kubernetes only.",
  "",
].join("\n");

/** docs/reference/resources.md: every field and every rule, out of the schemas. */
export const referencePage = (): string =>
  [
    INTRODUCTION,
    ...pagePart("Cluster", clusterSchema as unknown as Schema),
    ...pagePart("Topic", topicSchema as unknown as Schema),
    ...pagePart("User", userSchema as unknown as Schema),
  ].join("\n");

function pagePart(kind: string, schema: Schema): string[] {
  const { spec = {}, status = {} } = schema.properties ?? {};
  return [
    `## ${kind}\n${schema.description ?? ""}\n`,
    table("spec", spec),
    `### Validation rules\n${ruleLines(kind, schema).join("\n")}\n`,
    `### Status of a ${kind}\n`,
    table("status", status),
  ];
}

const table = (section: string, schema: Schema): string =>
  ["| field | type | default | description |", "|---|---|---|---|", ...rowsOf(schema, section), ""].join("\n");

function rowsOf(schema: Schema, path: string): string[] {
  return Object.entries(schema.properties ?? {}).flatMap(([key, part]) => {
    const isRequired = (schema.required ?? []).includes(key);
    const byDefault = part.default ?? part["x-tidemark-default"];
    const cells = [
      `\`${path}.${key}\`${part["x-tidemark-kubernetes-only"] === true ? " ☸" : ""}`,
      typeOf(part),
      isRequired ? "required" : byDefault === undefined ? "" : `\`${JSON.stringify(byDefault)}\``,
      (part.description ?? "").replaceAll("|", "\\|"),
    ];
    const row = `| ${cells.join(" | ")} |`;
    if (AS_IN_A_POD.has(key) || key === "conditions") return [row];
    const items = part.items;
    return items === undefined ? [row, ...rowsOf(part, `${path}.${key}`)] : [row, ...rowsOf(items, `${path}.${key}[]`)];
  });
}

const maximumOf = ({ maximum }: Schema): string => (maximum === Number.MAX_SAFE_INTEGER ? "2^53 − 1" : String(maximum));

function typeOf(schema: Schema): string {
  if (schema.enum !== undefined) return schema.enum.map((word) => `\`${String(word)}\``).join(", ");
  if (schema["x-kubernetes-int-or-string"] === true)
    return schema.maximum === undefined ? "quantity" : "integer or string";
  if (schema.patternProperties !== undefined) return `map of strings, at most ${schema.maxProperties}`;
  switch (schema.type) {
    case "integer":
      return `integer, ${schema.minimum} to ${maximumOf(schema)}`;
    case "string":
      return `string, at most ${schema.maxLength}`;
    case "array":
      return `list, at most ${schema.maxItems}`;
    case "boolean":
      return "boolean";
    default:
      return "object";
  }
}

/** What rules say, each once, with the fields that it is said of. */
function ruleLines(kind: string, schema: Schema): string[] {
  const fields = new Map<string, string[]>();
  for (const { path, says } of rulesOf(schema, "")) {
    fields.set(says, [...(fields.get(says) ?? []), `\`${path === "" ? kind : path}\``]);
  }
  return [...fields].map(([says, paths]) => `- ${paths.join(", ")}: ${says}`);
}

function rulesOf(schema: Schema, path: string): { path: string; says: string }[] {
  const own = (schema["x-kubernetes-validations"] ?? []).map(({ message }) => message);
  const must = schema["x-tidemark-must"];
  const all = must === undefined ? own : [...new Set([`must ${must}`, ...own])];
  const { spec } = schema.properties ?? {};
  const parts = path === "" && spec !== undefined ? [["spec", spec] as const] : Object.entries(schema.properties ?? {});
  const values = Object.values(schema.patternProperties ?? {})[0];
  return [
    ...all.map((says) => ({ path, says })),
    ...parts.flatMap(([key, part]) => rulesOf(part, path === "" ? key : `${path}.${key}`)),
    ...(schema.items === undefined ? [] : rulesOf(schema.items, `${path}[]`)),
    ...(values === undefined ? [] : rulesOf(values, `${path}.*`)),
  ];
}
