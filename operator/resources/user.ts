import Type, { type Static } from "typebox";
import type { QuotaValues } from "#contract/quotas.ts";
import { SYSTEM_PREFIX } from "#contract/users.ts";
import { matching, rules } from "./cel.ts";
import { clusterRefOf } from "./cluster-ref.ts";
import { conditionsSchema } from "./conditions.ts";
import { API_VERSION, closed, metadata, objectName, onKubernetes, wholeNumber } from "./fields.ts";
import { annotationsSchema, labelsSchema } from "./label-fields.ts";
import { accessSchema, aclSchema, ENTRIES_MAX } from "./rights.ts";

/** With it the Secret's own name is one of at most 253 characters. */
const OBJECT_NAME_LENGTH_MAX = 200;
const USERNAME_LENGTH_MAX = 255;
const USERNAME_PATTERN = "^[!-~]+( +[!-~]+)*$";
export const OVERLAP_SECONDS = 3600;

interface Spec {
  readonly authentication?: { readonly type?: string };
  readonly [field: string]: unknown;
}

/** Fields that speak of a password; and of the Secret, which is there for all that can log in. */
const OF_PASSWORDS = ["passwordSecretRef", "passwordOverlapSeconds"];
const OF_SECRETS = ["secretName", "secretMetadata", "listener"];

const hasAny = (names: readonly string[]): string => `(${names.map((name) => `has(self.${name})`).join(" || ")})`;
const typeIn = ({ authentication }: Spec): string => authentication?.type ?? "Password";

const rate = (description: string) => Type.Optional(wholeNumber(description, 1));

export const quotasSchema = (description: string) =>
  closed(
    {
      producerByteRate: rate("Bytes a second that the user's clients may send to each broker."),
      consumerByteRate: rate("Bytes a second that they may read from each broker."),
      requestPercentage: rate("Percent of each broker's time that their requests may take."),
      controllerMutationRate: rate("Partitions a second that they may create and delete."),
    },
    { description },
  );

const specSchema = closed(
  {
    clusterRef: clusterRefOf("User", { description: "The Cluster that has the user. Cannot change." }),
    username: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: USERNAME_LENGTH_MAX,
        description:
          "The user's name in Kafka, or that of the service account; the object's own name when left out. " +
          "Where the Cluster is in another namespace, NAMESPACE. stands before it. Cannot change.",
        ...rules({
          rule: `self.matches(r'${USERNAME_PATTERN}')`,
          message: "must be printable ASCII characters, without spaces around them",
          holds: (username: string) => new RegExp(USERNAME_PATTERN).test(username),
        }),
      }),
    ),
    authentication: Type.Optional(
      closed(
        {
          type: Type.Optional(
            Type.Enum(["Password", "ServiceAccount", "Certificate", "None"], {
              type: "string",
              default: "Password",
              description:
                "Password: the user logs in with a password, which stands in a Secret. " +
                "ServiceAccount: pods log in with the token of their service account. " +
                "Certificate: the user shows a certificate that the Cluster signs, and is CN=NAME. " +
                "None: the name is known to Kafka already, and gets rights only.",
              "x-tidemark-kubernetes-only": ["ServiceAccount", "Certificate"],
            }),
          ),
        },
        {
          description: "How the user proves who it is. Cannot change.",
          default: { type: "Password" },
          ...rules({
            rule: "self == oldSelf",
            message: "must stay as it was: make a new User for another way to log in",
          }),
        },
      ),
    ),
    access: Type.Optional(
      Type.Array(accessSchema, { maxItems: ENTRIES_MAX, description: "What the user may do, by names and roles." }),
    ),
    acls: Type.Optional(
      Type.Array(aclSchema, { maxItems: ENTRIES_MAX, description: "Further rights, as ACLs of Kafka." }),
    ),
    quotas: Type.Optional(quotasSchema("How much the user's clients may do (docs/quotas.md). Left out: tools set it.")),
    secretName: Type.Optional(
      objectName(
        "Name of the Secret with all that a client needs; NAME-kafka when left out. Cannot change once it is there.",
      ),
    ),
    secretMetadata: Type.Optional(
      closed(
        {
          labels: Type.Optional(labelsSchema("Labels of the Secret.")),
          annotations: Type.Optional(annotationsSchema("Annotations of the Secret.")),
        },
        { description: "Further labels and annotations of the Secret.", ...onKubernetes },
      ),
    ),
    passwordSecretRef: Type.Optional(
      closed(
        {
          name: objectName("Name of a Secret in the User's namespace."),
          key: Type.Optional(
            Type.String({
              minLength: 1,
              maxLength: 253,
              default: "password",
              description: "Key in it.",
              ...matching("^[-._a-zA-Z0-9]+$", "be the key of a Secret: letters, digits, '-', '_' and '.'"),
            }),
          ),
        },
        { description: "Where the password stands. Left out: a random one is made.", ...onKubernetes },
      ),
    ),
    passwordOverlapSeconds: Type.Optional(
      Type.Integer({
        minimum: 0,
        maximum: 30 * 86_400,
        format: "int32",
        "x-tidemark-default": OVERLAP_SECONDS,
        description: "How long the password before stays valid beside a new one. 0: it ends at once.",
      }),
    ),
    listener: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 12,
        description:
          "Listener of the Cluster to which the Secret leads. " +
          "Left out: one where clients log in, and rather one inside Kubernetes.",
        ...onKubernetes,
      }),
    ),
    deletionPolicy: Type.Optional(
      Type.Enum(["Delete", "Retain"], {
        type: "string",
        default: "Delete",
        description: "Whether the user, with its password and rights, is deleted with the User, or stays.",
        // One machine keeps every user whose User is gone from the files.
        "x-tidemark-kubernetes-only": ["Delete"],
      }),
    ),
  },
  {
    description: "What the user shall be.",
    ...rules(
      {
        rule: `self.authentication.type == 'Password' || !${hasAny(OF_PASSWORDS)}`,
        message: `must have ${OF_PASSWORDS.join(", ")} only where authentication.type is Password; remove them`,
        holds: (spec: Spec) => typeIn(spec) === "Password" || OF_PASSWORDS.every((name) => spec[name] === undefined),
      },
      {
        rule: `self.authentication.type != 'None' || !${hasAny(OF_SECRETS)}`,
        message: `must not have ${OF_SECRETS.join(", ")} where authentication.type is None: there is no Secret`,
        holds: (spec: Spec) => typeIn(spec) !== "None" || OF_SECRETS.every((name) => spec[name] === undefined),
      },
    ),
  },
);

const statusSchema = closed(
  {
    observedGeneration: Type.Optional(wholeNumber("Generation of the User that this status describes.")),
    conditions: Type.Optional(conditionsSchema),
    username: Type.Optional(Type.String({ maxLength: 1024, description: "Name in Kafka: User:NAME in ACLs." })),
    binding: Type.Optional(
      closed(
        { name: Type.String({ maxLength: 253, description: "Name of the Secret." }) },
        { description: "The Secret for clients, as Service Binding names it." },
      ),
    ),
    otherAcls: Type.Optional(
      Type.Array(Type.String({ maxLength: 1024, description: "An ACL." }), {
        maxItems: 16,
        description: "ACLs of the same user that tools have made: the User leaves them alone.",
      }),
    ),
  },
  { description: "What the user is." },
);

const usernameIn = (user: string): string =>
  `(has(${user}.spec.username) ? ${user}.spec.username : self.metadata.name)`;
const secretIn = (user: string): string =>
  `(has(${user}.spec.secretName) ? ${user}.spec.secretName : self.metadata.name + '-kafka')`;

export const userSchema = Type.Object(
  {
    apiVersion: Type.Literal(API_VERSION),
    kind: Type.Literal("User"),
    metadata: metadata(objectName("Name of the User.", OBJECT_NAME_LENGTH_MAX)),
    spec: specSchema,
    status: Type.Optional(statusSchema),
  },
  {
    additionalProperties: false,
    description: "A user of a Cluster: its password, its rights, and a Secret with which its clients connect.",
    ...rules(
      {
        rule: `self.metadata.name.size() <= ${OBJECT_NAME_LENGTH_MAX}`,
        message: `must have a metadata.name of at most ${OBJECT_NAME_LENGTH_MAX} characters; choose another name`,
      },
      {
        rule: `${usernameIn("self")} == ${usernameIn("oldSelf")}`,
        message: "spec.username must stay as it was: users cannot be renamed; make a new User",
      },
      {
        rule: `!has(oldSelf.status) || !has(oldSelf.status.binding) || ${secretIn("self")} == ${secretIn("oldSelf")}`,
        message: "spec.secretName must stay as it was: clients use that Secret; make a new User",
      },
    ),
  },
);

export type User = Static<typeof userSchema>;
export type UserSpec = Static<typeof specSchema>;

interface Named {
  readonly metadata: { readonly name: string; readonly namespace?: string };
  readonly spec: UserSpec;
}

/** The user's name in Kafka, where the Cluster is in the same namespace. */
export function usernameOf({ metadata, spec }: Named): string {
  const { username = metadata.name } = spec;
  if (typeIn(spec) === "Certificate") return `CN=${username}`;
  if (typeIn(spec) !== "ServiceAccount") return username;
  return `${SYSTEM_PREFIX}serviceaccount:${metadata.namespace ?? "default"}:${username}`;
}

export const hasPassword = (spec: UserSpec): boolean => typeIn(spec) === "Password";
export const hasCertificate = (spec: UserSpec): boolean => typeIn(spec) === "Certificate";
/** All that can log in find there how. */
export const hasSecret = (spec: UserSpec): boolean => typeIn(spec) !== "None";

/** By Kafka's names; undefined: the User says nothing of them. */
export const quotasIn = ({ quotas }: Pick<UserSpec, "quotas">): QuotaValues | undefined =>
  quotas && {
    ...(quotas.producerByteRate && { producer_byte_rate: quotas.producerByteRate }),
    ...(quotas.consumerByteRate && { consumer_byte_rate: quotas.consumerByteRate }),
    ...(quotas.requestPercentage && { request_percentage: quotas.requestPercentage }),
    ...(quotas.controllerMutationRate && { controller_mutation_rate: quotas.controllerMutationRate }),
  };

/** Name of the Secret; on one machine, of the folder. */
export const secretNameOf = ({ metadata: { name }, spec }: Named): string => spec.secretName ?? `${name}-kafka`;
