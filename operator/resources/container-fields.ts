import Type from "typebox";
import { matching, type Rule, rules } from "./cel.ts";
import { closed, namespaceName, objectName } from "./fields.ts";

/*
 * The parts of Kubernetes' Container and Volume that a Cluster may use. A field that could violate the `restricted`
 * Pod Security profile does not exist here (ADR 62).
 */

/** Precedes the name of a Cluster's volume in the pod, so that it never collides with a volume of the operator. */
export const CUSTOM_VOLUME_PREFIX = "custom-";

export const keyedBy = (key: string) =>
  ({ "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": [key] }) as const;

const exactlyOneOf = (...fields: readonly string[]): Rule => ({
  rule: `[${fields.map((field) => `has(self.${field})`).join(", ")}].exists_one(isSet, isSet)`,
  message: `must have exactly one of ${fields.join(", ")}`,
  holds: (value: object) => fields.filter((field) => field in value).length === 1,
});

/** Checked by a pattern, because CEL's quantity functions are too expensive inside a list. */
const amount = (description: string) =>
  Type.Optional(
    Type.Unsafe<string | number>({
      type: ["string", "integer"],
      description,
      minimum: 1,
      maxLength: 20,
      "x-kubernetes-int-or-string": true,
      ...matching("^[0-9]+(\\.[0-9]+)?([KMGT]i|[mkMGT])?$", "be a quantity such as 100m or 64Mi"),
    }),
  );

export const amountsSchema = (description: string) =>
  closed(
    { cpu: amount("CPUs."), memory: amount("Memory in bytes."), "ephemeral-storage": amount("Storage in bytes.") },
    { description },
  );

const configMapName = objectName("Name of the ConfigMap, in the Cluster's namespace.");

/** A Secret opts in by its name. Otherwise editing a Cluster would reveal every Secret of the namespace. */
const SECRET_SUFFIX = "-broker-pods";
const secretName = Type.String({
  maxLength: 253,
  description: `Name of the Secret, in the Cluster's namespace. It must end in ${SECRET_SUFFIX}.`,
  ...matching(
    `^[a-z0-9]+(([.]|-+)[a-z0-9]+)*${SECRET_SUFFIX}$`,
    `be the name of a dedicated Secret that ends in ${SECRET_SUFFIX}`,
  ),
});

const key = Type.String({ maxLength: 253, pattern: "^[-._a-zA-Z0-9]+$", description: "Key in the object." });
const optional = Type.Optional(Type.Boolean({ description: "Whether the pod starts without the object or key." }));
const keyRef = (name: Type.TString, description: string) =>
  Type.Optional(closed({ name, key, optional }, { description }));

const fieldPath = Type.String({ minLength: 1, maxLength: 400, description: "Path, such as metadata.name." });

const valueFrom = closed(
  {
    secretKeyRef: keyRef(secretName, "A key of a Secret."),
    configMapKeyRef: keyRef(configMapName, "A key of a ConfigMap."),
    fieldRef: Type.Optional(closed({ fieldPath }, { description: "A field of the pod." })),
  },
  { description: "Source of the value.", ...rules(exactlyOneOf("secretKeyRef", "configMapKeyRef", "fieldRef")) },
);

export const envSchema = (description: string, ...nameRules: readonly Rule[]) =>
  Type.Array(
    closed(
      {
        name: Type.String({
          maxLength: 128,
          description: "Name of the variable.",
          ...matching("^[A-Za-z_][A-Za-z0-9_]*$", "be letters, digits and '_', not beginning with a digit"),
          ...rules(...nameRules),
        }),
        value: Type.Optional(Type.String({ maxLength: 4096, description: "Value of the variable." })),
        valueFrom: Type.Optional(valueFrom),
      },
      rules(exactlyOneOf("value", "valueFrom")),
    ),
    { maxItems: 32, description, ...keyedBy("name") },
  );

/** A file name other than `.` and `..`. */
const SEGMENT = "[.]?[-\\w][-.\\w]*";

const relativePath = (description: string) =>
  Type.String({
    maxLength: 255,
    description,
    ...matching(`^${SEGMENT}(/${SEGMENT})*$`, "be a relative path without '..'"),
  });

const volumeName = (description: string) =>
  Type.String({ ...namespaceName(description), maxLength: 63 - CUSTOM_VOLUME_PREFIX.length });

/** `root` is the directory that every mount path must be in, with a trailing slash. */
export const mountsSchema = ({ description, root }: { description: string; root: string }) =>
  Type.Array(
    closed({
      name: volumeName("Name of a volume in spec.volumes."),
      mountPath: Type.String({
        maxLength: 255,
        description: `Path in the container, below ${root}.`,
        ...matching(`^${root}${SEGMENT}(/${SEGMENT})*/?$`, `be a path below ${root} without '..'`),
      }),
      subPath: Type.Optional(relativePath("Path in the volume to mount instead of its root.")),
      readOnly: Type.Optional(Type.Boolean({ description: "Whether the mount is read-only." })),
    }),
    { maxItems: 16, description, ...keyedBy("mountPath") },
  );

const fileFields = {
  items: Type.Optional(
    Type.Array(closed({ key, path: relativePath("Path of the key's file.") }), {
      maxItems: 16,
      description: "Keys to mount. If omitted, all keys.",
    }),
  ),
  defaultMode: Type.Optional(
    Type.Integer({ minimum: 0, maximum: 0o777, description: "Permission bits of the files." }),
  ),
  optional,
};

const emptyDirFields = {
  medium: Type.Optional(Type.Enum(["Memory"], { type: "string", description: "If omitted, the node's disk." })),
  sizeLimit: amount("Maximum size in bytes."),
};

export const volumeSchema = closed(
  {
    name: volumeName(`Name of the volume. In the pod it has the prefix ${CUSTOM_VOLUME_PREFIX}.`),
    configMap: Type.Optional(
      closed({ name: configMapName, ...fileFields }, { description: "Files from a ConfigMap." }),
    ),
    secret: Type.Optional(closed({ secretName, ...fileFields }, { description: "Files from a Secret." })),
    emptyDir: Type.Optional(closed(emptyDirFields, { description: "A directory that is deleted with the pod." })),
  },
  rules(exactlyOneOf("configMap", "secret", "emptyDir")),
);
