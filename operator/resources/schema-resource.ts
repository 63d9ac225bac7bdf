import Type, { type Static } from "typebox";
import { compatibilityLevels, schemaTypes } from "#contract/registry.ts";
import type { SchemaDeclaration } from "#contract/schema-declaration.ts";
import { matching, rules } from "./cel.ts";
import { clusterRefOf } from "./cluster-ref.ts";
import { conditionsSchema } from "./conditions.ts";
import { API_VERSION, closed, INT32_MAX, metadata, objectName, wholeNumber } from "./fields.ts";

const VERSIONS_MAX = 100;
const REFERENCES_MAX = 64;
const SUBJECT_LENGTH_MAX = 512;
const TEXT_LENGTH_MAX = 512 * 1024;

/** A subject has one spelling, so that two Schemas for it are recognized: `:.:name` is not accepted. */
const subjectSchema = Type.String({
  description: "The subject, such as orders-value. Defaults to metadata.name. Immutable.",
  minLength: 1,
  maxLength: SUBJECT_LENGTH_MAX,
  ...matching(
    "^(:[.][a-zA-Z0-9._-]+:)?[!-9;-~][!-~]*$",
    "be printable ASCII characters without spaces, as NAME or :.CONTEXT:NAME",
  ),
});

const positive = (description: string) =>
  Type.Integer({ description, format: "int32", minimum: 1, maximum: INT32_MAX });

const level = (description: string) => Type.Enum([...compatibilityLevels], { type: "string", description });

const referenceSchema = closed({
  name: Type.String({
    minLength: 1,
    maxLength: 1024,
    description: "The name in the schema: an Avro type's full name, a Protobuf import, or a JSON Schema's $ref.",
  }),
  subject: Type.String({
    minLength: 1,
    maxLength: SUBJECT_LENGTH_MAX,
    description: "The referenced subject. The namespace needs Describe on its topic.",
  }),
  version: positive("The referenced version's number."),
});

const versionSchema = closed({
  schema: Type.String({ minLength: 1, maxLength: TEXT_LENGTH_MAX, description: "The schema's text." }),
  references: Type.Optional(
    Type.Array(referenceSchema, {
      maxItems: REFERENCES_MAX,
      description: "Versions of subjects that the schema uses. The Schema waits until they are registered.",
    }),
  ),
});

const specSchema = closed(
  {
    clusterRef: clusterRefOf("Schema", { description: "The Cluster whose registry has the subject. Immutable." }),
    subject: Type.Optional(subjectSchema),
    schemaType: Type.Optional(
      Type.Enum([...schemaTypes], { type: "string", default: "AVRO", description: "The format of the versions." }),
    ),
    compatibility: Type.Optional(
      level(
        "The subject's compatibility level. It must not weaken a level that an administrator has set. If omitted, " +
          "the subject has the registry's level, or an administrator's.",
      ),
    ),
    versions: Type.Array(versionSchema, {
      minItems: 1,
      maxItems: VERSIONS_MAX,
      description:
        "The subject's versions, oldest first. Add a new version at the end. Removing an entry deletes nothing.",
    }),
  },
  { description: "Desired state of the subject." },
);

const statusSchema = closed(
  {
    observedGeneration: Type.Optional(wholeNumber("Generation of the Schema that this status describes.")),
    conditions: Type.Optional(conditionsSchema),
    subject: Type.Optional(Type.String({ maxLength: SUBJECT_LENGTH_MAX, description: "Name in the registry." })),
    compatibility: Type.Optional(level("The level in effect.")),
    versions: Type.Optional(
      Type.Array(closed({ version: positive("The version's number."), id: positive("The schema's id.") }), {
        maxItems: VERSIONS_MAX,
        description: "The registered entries of spec.versions, in the same order.",
      }),
    ),
    latestVersion: Type.Optional(positive("Number of the last entry of status.versions.")),
    latestId: Type.Optional(positive("Id of the last entry of status.versions.")),
  },
  { description: "Observed state of the subject." },
);

const subjectIn = (object: string): string =>
  `(has(${object}.spec.subject) ? ${object}.spec.subject : self.metadata.name)`;

export const schemaResourceSchema = Type.Object(
  {
    apiVersion: Type.Literal(API_VERSION),
    kind: Type.Literal("Schema"),
    metadata: metadata(objectName("Name of the Schema.")),
    spec: specSchema,
    status: Type.Optional(statusSchema),
  },
  {
    additionalProperties: false,
    description: "A subject in a Cluster's schema registry. Deleting the Schema keeps the subject.",
    ...rules({
      rule: `${subjectIn("self")} == ${subjectIn("oldSelf")}`,
      message: "spec.subject must not change: subjects cannot be renamed; create a new Schema",
    }),
  },
);

export type SchemaObject = Static<typeof schemaResourceSchema>;
export type SchemaSpec = Static<typeof specSchema>;

interface Named {
  readonly metadata: { readonly name: string };
  readonly spec: SchemaSpec;
}

export const subjectOf = ({ metadata, spec }: Named): string => spec.subject ?? metadata.name;

export const declarationOf = (
  schema: Named,
  caller: Pick<SchemaDeclaration, "namespace" | "acls">,
): SchemaDeclaration => ({
  subject: subjectOf(schema),
  schemaType: schema.spec.schemaType ?? "AVRO",
  versions: schema.spec.versions,
  level: schema.spec.compatibility,
  ...caller,
});
