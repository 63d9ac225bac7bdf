import { API_GROUP, API_VERSION_NAME } from "./fields.ts";
import type { Schema, Structural } from "./schema.ts";
import { SPEC_SCHEMAS } from "./unknown-fields.ts";

/*
 * The CRDs preserve unknown fields, so the API server's own field validation does not report a typo, and the rules of a
 * CRD cannot see such a field. A ValidatingAdmissionPolicy can (ADR 36).
 */

const NAME = `unknown-fields.${API_GROUP}`;

/**
 * CEL for a string that has the path of each unknown field in `value`, followed by a newline; null if it can have none.
 * It joins strings because Kubernetes 1.31 cannot flatten lists.
 */
function unknownPaths(schema: Schema, at: { value: string; path: string }): string | null {
  const { items, properties, additionalProperties } = schema;
  const { value, path } = at;
  if (items !== undefined) {
    const item = `item${path.split("[]").length}`;
    const ofItem = unknownPaths(items, { value: item, path: `${path}[]` });
    return ofItem === null ? null : `${value}.map(${item}, ${ofItem}).join('')`;
  }
  if (properties === undefined) return null;
  const known = Object.keys(properties).map((key) => `'${key}'`);
  const own = `${value}.filter(key, !(key in [${known.join(", ")}])).map(key, '${path}.' + key + '\\n').join('')`;
  const nested = Object.entries(properties).flatMap(([key, part]) => {
    const ofPart = unknownPaths(part, { value: `${value}['${key}']`, path: `${path}.${key}` });
    return ofPart === null ? [] : `('${key}' in ${value} ? ${ofPart} : '')`;
  });
  const parts = additionalProperties === true ? nested : [own, ...nested];
  return parts.length === 0 ? null : parts.join(" + ");
}

/** The policy that rejects a field that is unknown and not stored already, and its binding. */
export function unknownFieldsPolicy(): Structural[] {
  const byKind = [...SPEC_SCHEMAS].map(
    ([kind, schema]) =>
      `request.kind.kind == '${kind}' ? ${unknownPaths(schema, { value: "one.spec", path: "spec" })} : `,
  );
  const common = { apiVersion: "admissionregistration.k8s.io/v1", metadata: { name: NAME } };
  const rule = {
    apiGroups: [API_GROUP],
    apiVersions: [API_VERSION_NAME],
    operations: ["CREATE", "UPDATE"],
    resources: [...SPEC_SCHEMAS.keys()].map((kind) => `${kind.toLowerCase()}s`),
  };
  const spec = {
    // A stored object of another shape must stay editable. The operator reports what passes here.
    failurePolicy: "Ignore",
    matchConstraints: { resourceRules: [rule] },
    variables: [
      {
        name: "unknown",
        expression: `[object, oldObject].map(one, (one == null ? '' : ${byKind.join("")}'').split('\\n'))`,
      },
      { name: "added", expression: "variables.unknown[0].filter(path, !(path in variables.unknown[1]))" },
    ],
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
