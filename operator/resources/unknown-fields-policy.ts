import { assert } from "#base/assert.ts";
import { API_GROUP, API_VERSION_NAME } from "./fields.ts";
import type { Schema, Structural } from "./schema.ts";
import { SPEC_SCHEMAS } from "./unknown-fields.ts";

/*
 * The CRDs preserve unknown fields, so the API server's own field validation does not report a typo, and the rules of a
 * CRD cannot see such a field. A ValidatingAdmissionPolicy can (ADR 36).
 *
 * The time that CEL's type checker needs for one expression grows with the square of its operators and calls, but only
 * linearly with its literals. The schemas are therefore tables of literals, and the expression that reads the tables
 * grows only with the depth of the schemas.
 */

const NAME = `unknown-fields.${API_GROUP}`;

/** An object of a spec that can have unknown fields. */
interface Checked {
  /** Its key in the parent object. */
  readonly key: string;
  /** As in messages. Ends in `[]` if the key holds a list of such objects. */
  readonly path: string;
  readonly fields: readonly string[];
  readonly children: readonly Checked[];
}

/** Null if the value can have no unknown field. */
function checkedOf(schema: Schema, { key, path }: Pick<Checked, "key" | "path">): Checked | null {
  const { items, properties, additionalProperties } = schema;
  if (items !== undefined) return checkedOf(items, { key, path: `${path}[]` });
  if (properties === undefined) return null;
  assert(!path.endsWith("[][]"), `the policy cannot check ${path}, a list of lists`);
  const children = Object.entries(properties).flatMap(
    ([field, part]) => checkedOf(part, { key: field, path: `${path}.${field}` }) ?? [],
  );
  if (additionalProperties !== true) return { key, path, fields: Object.keys(properties), children };
  assert(children.length === 0, `the policy cannot check objects below ${path}, which accepts every field`);
  return null;
}

const withDescendants = (object: Checked): Checked[] => [object, ...object.children.flatMap(withDescendants)];

const depthOf = ({ children }: Checked): number => 1 + Math.max(0, ...children.map(depthOf));

/** CEL for a map from the paths of the request's kind to lists. Omits an object for which `listOf` returns null. */
function table(specs: ReadonlyMap<string, Checked>, listOf: (object: Checked) => string[] | null): string {
  const kinds = [...specs].map(([kind, spec]) => {
    const rows = withDescendants(spec).flatMap((object) => {
      const list = listOf(object);
      return list === null ? [] : `'${object.path}': [${list.join(", ")}]`;
    });
    return `'${kind}': {\n${rows.join(",\n")}\n}`;
  });
  return `{${kinds.join(", ")}}[request.kind.kind]`;
}

/**
 * CEL for a string that has the path of each unknown field in `value`, followed by a newline. It joins strings because
 * Kubernetes 1.31 cannot flatten lists. CEL has no recursion, so the expression repeats for each of the `levels`.
 */
function unknownPaths({ value, path }: { value: string; path: string }, levels: number): string {
  const own = `${value}.map(key, !(key in variables.fields[${path}]), ${path} + '.' + key + '\\n').join('')`;
  if (levels === 1) return own;
  const [child, item] = [`child${levels}`, `item${levels}`];
  const nested = `${value}[${child}.key]`;
  return [
    `${own} +`,
    `variables.children[?${path}].orValue([]).map(${child}, ${child}.key in ${value},`,
    `(${child}.path.endsWith('[]') ? ${nested} : [${nested}]).map(${item},`,
    `${unknownPaths({ value: item, path: `${child}.path` }, levels - 1)}).join('')).join('')`,
  ].join("\n");
}

/** The API server evaluates a variable when it is first read, and each variable has its own cost limit. */
function variablesOf(schemas: ReadonlyMap<string, Schema>): { name: string; expression: string }[] {
  const specs = new Map([...schemas].map(([kind, spec]) => [kind, checkedOf(spec, { key: "spec", path: "spec" })!]));
  const levels = Math.max(...specs.values().map(depthOf));
  const unknownIn = (object: string): string =>
    `(${unknownPaths({ value: `dyn(${object}).spec`, path: "'spec'" }, levels)}).split('\\n')`;
  const childrenOf = ({ children }: Checked): string[] | null =>
    children.length === 0 ? null : children.map(({ key, path }) => `{'key': '${key}', 'path': '${path}'}`);
  return [
    { name: "fields", expression: table(specs, ({ fields }) => fields.map((field) => `'${field}'`)) },
    { name: "children", expression: table(specs, childrenOf) },
    { name: "unknown", expression: unknownIn("object") },
    { name: "stored", expression: `oldObject == null ? [] : ${unknownIn("oldObject")}` },
    { name: "added", expression: "variables.unknown.filter(path, path != '' && !(path in variables.stored))" },
  ];
}

/** The policy that rejects a field that is unknown and not stored already, and its binding. */
export function unknownFieldsPolicy(schemas: ReadonlyMap<string, Schema> = SPEC_SCHEMAS): Structural[] {
  const common = { apiVersion: "admissionregistration.k8s.io/v1", metadata: { name: NAME } };
  const rule = {
    apiGroups: [API_GROUP],
    apiVersions: [API_VERSION_NAME],
    operations: ["CREATE", "UPDATE"],
    resources: [...schemas.keys()].map((kind) => `${kind.toLowerCase()}s`),
  };
  const spec = {
    // A stored object of another shape must stay editable. The operator reports what passes here.
    failurePolicy: "Ignore",
    matchConstraints: { resourceRules: [rule] },
    variables: variablesOf(schemas),
    validations: [
      {
        expression: "size(variables.added) == 0",
        message: "spec has an unknown field",
        messageExpression: `'unknown field "' + variables.added[0] + '"; kubectl explain lists the known fields'`,
      },
    ],
  };
  return [
    { ...common, kind: "ValidatingAdmissionPolicy", spec },
    { ...common, kind: "ValidatingAdmissionPolicyBinding", spec: { policyName: NAME, validationActions: ["Deny"] } },
  ];
}
