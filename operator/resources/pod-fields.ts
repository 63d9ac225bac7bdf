import Type from "typebox";
import { matching, rules } from "./cel.ts";
import { closed, INT32_MAX, objectName, onKubernetes } from "./fields.ts";
import { annotationsSchema, labelsSchema } from "./label-fields.ts";
import { quantityValue } from "./quantity.ts";
import { quantitySchema } from "./quantity-schema.ts";
import { affinitySchema, tolerationsSchema, topologySpreadConstraintsSchema } from "./scheduling.ts";

const amounts = (description: string) =>
  closed(
    {
      cpu: Type.Optional(quantitySchema("CPUs.", "500m or 2")),
      memory: Type.Optional(quantitySchema("Memory in bytes.", "512Mi or 2Gi")),
      "ephemeral-storage": Type.Optional(quantitySchema("Ephemeral storage in bytes.", "1Gi")),
    },
    { description },
  );
type Amounts = Type.Static<ReturnType<typeof amounts>>;
interface Resources {
  readonly requests?: Amounts;
  readonly limits?: Amounts;
}
const RESOURCES = ["cpu", "memory", "ephemeral-storage"] as const;

/** Node itself takes more than this before the first line runs: less is a unit forgotten. */
const MEMORY_LIMIT_LEAST = "64Mi";

function requestsWithin(name: (typeof RESOURCES)[number]) {
  // A name with '-' is read in CEL as `ephemeral__dash__storage`.
  const field = name.replaceAll("-", "__dash__");
  const [request, limit] = [`self.requests.${field}`, `self.limits.${field}`];
  const both = `has(self.requests) && has(self.limits) && has(${request}) && has(${limit})`;
  const areQuantities = `isQuantity(string(${request})) && isQuantity(string(${limit}))`;
  return {
    rule: `!(${both} && ${areQuantities}) || quantity(string(${request})).compareTo(quantity(string(${limit}))) <= 0`,
    message: `must not request more ${name} than the limit; lower requests.${name} or raise limits.${name}`,
    holds: ({ requests, limits }: Resources) => {
      const [wanted, most] = [requests?.[name], limits?.[name]];
      return wanted === undefined || most === undefined || quantityValue(wanted) <= quantityValue(most);
    },
  };
}

export const areRequestsWithinLimits = (resources: Resources): boolean =>
  RESOURCES.every((name) => requestsWithin(name).holds(resources));

/** A container's resources. `texts` has the descriptions of the field and of its two parts. */
export const resourcesSchema = (texts: { description: string; requests: string; limits: string }) =>
  closed(
    { requests: Type.Optional(amounts(texts.requests)), limits: Type.Optional(amounts(texts.limits)) },
    {
      description: texts.description,
      ...onKubernetes,
      ...rules(...RESOURCES.map(requestsWithin), {
        rule:
          "!(has(self.limits) && has(self.limits.memory) && isQuantity(string(self.limits.memory))) || " +
          `quantity(string(self.limits.memory)).compareTo(quantity('${MEMORY_LIMIT_LEAST}')) >= 0`,
        message: `must have limits.memory of at least ${MEMORY_LIMIT_LEAST}, such as 512Mi; is the unit missing?`,
        holds: ({ limits }: Resources) =>
          limits?.memory === undefined || quantityValue(limits.memory) >= quantityValue(MEMORY_LIMIT_LEAST),
      }),
    },
  );

const id = (description: string, minimum = 0) =>
  Type.Optional(Type.Integer({ minimum, maximum: INT32_MAX, description }));

const podSecurityContextSchema = closed(
  {
    runAsUser: id("User id of the broker processes. If omitted, the platform or the image chooses it.", 1),
    runAsGroup: id("Group id of the broker processes."),
    fsGroup: id("Group that owns the volumes."),
    supplementalGroups: Type.Optional(
      Type.Array(Type.Integer({ minimum: 0, maximum: INT32_MAX }), {
        maxItems: 16,
        description: "Additional group ids.",
      }),
    ),
  },
  {
    description:
      "User and groups of the broker pods. If omitted, the chart's podUser applies (normally 65532). With {}, the " +
      "platform chooses, as on OpenShift.",
    ...onKubernetes,
  },
);

/** What a Cluster says of its broker pods. */
export const podFields = {
  image: Type.Optional(
    Type.String({
      maxLength: 512,
      description: "Broker image. If empty, the default that the operator was installed with.",
      ...matching("^(\\S*)$", "be an image name without spaces"),
      ...onKubernetes,
    }),
  ),
  imagePullPolicy: Type.Optional(
    Type.Enum(["Always", "IfNotPresent", "Never"], {
      type: "string",
      default: "IfNotPresent",
      description: "Pull policy of the broker image.",
      ...onKubernetes,
    }),
  ),
  imagePullSecrets: Type.Optional(
    Type.Array(closed({ name: objectName("Name of a Secret in the Cluster's namespace.") }), {
      maxItems: 8,
      description: "Secrets for pulling the image.",
      "x-kubernetes-list-type": "map",
      "x-kubernetes-list-map-keys": ["name"],
      ...onKubernetes,
    }),
  ),
  resources: Type.Optional(
    resourcesSchema({
      description:
        "Resources of a broker's container. Defaults to requests of 100m CPU and 192Mi of memory, and a limit of " +
        "512Mi. Setting any part replaces all of these defaults.",
      requests: "Resources reserved for a broker.",
      limits: "Resource limits of a broker; half of the memory is used for its heap.",
    }),
  ),
  affinity: Type.Optional({ ...affinitySchema, ...onKubernetes }),
  tolerations: Type.Optional({ ...tolerationsSchema, ...onKubernetes }),
  topologySpreadConstraints: Type.Optional({ ...topologySpreadConstraintsSchema, ...onKubernetes }),
  priorityClassName: Type.Optional({ ...objectName("PriorityClass of broker pods."), ...onKubernetes }),
  podSecurityContext: Type.Optional(podSecurityContextSchema),
  podLabels: Type.Optional({ ...labelsSchema("Additional labels of broker pods."), ...onKubernetes }),
  podAnnotations: Type.Optional({ ...annotationsSchema("Additional annotations of broker pods."), ...onKubernetes }),
};
