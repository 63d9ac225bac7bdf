import Type, { type Static } from "typebox";
import { matching, rules } from "./cel.ts";
import { closed, objectName, onKubernetes } from "./fields.ts";
import { annotationsSchema } from "./label-fields.ts";

export const DEFAULT_REGION = "us-east-1";

const credentialsSchema = closed(
  {
    secretName: Type.Optional(
      objectName(
        "A Secret in the Cluster's namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, optionally, " +
          "AWS_SESSION_TOKEN. Brokers reload it without a restart.",
      ),
    ),
    podIdentity: Type.Optional(
      Type.Boolean({
        "x-tidemark-default": false,
        description:
          "Uses the identity that the platform gives the service account NAME-broker: IAM roles for service " +
          "accounts (IRSA), or EKS Pod Identity. The node's role is never used.",
      }),
    ),
    serviceAccountAnnotations: Type.Optional(
      annotationsSchema(
        "Annotations of the brokers' service account, such as eks.amazonaws.com/role-arn. A change restarts " +
          "the brokers.",
      ),
    ),
  },
  {
    description: "Source of the brokers' credentials. The operator does not use them.",
    ...rules({
      rule: "has(self.secretName) != (has(self.podIdentity) && self.podIdentity)",
      message: "must have either secretName or podIdentity: true",
      holds: ({ secretName, podIdentity = false }: { secretName?: string; podIdentity?: boolean }) =>
        (secretName !== undefined) !== podIdentity,
    }),
  },
);

const encryptionSchema = closed(
  {
    type: Type.Enum(["AES256", "aws:kms"], {
      type: "string",
      description: "AES256: keys that the store manages (SSE-S3). aws:kms: a KMS key (SSE-KMS).",
    }),
    kmsKeyId: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 2048,
        description: "Id, alias or ARN of the KMS key. If omitted, the store's default key.",
        ...matching("^[A-Za-z0-9:/_.-]+$", "be the id, alias or ARN of a KMS key"),
      }),
    ),
  },
  {
    description: "Server-side encryption of new objects. If omitted, the bucket's default applies.",
    ...rules({
      rule: "!has(self.kmsKeyId) || self.type == 'aws:kms'",
      message: "must have a kmsKeyId only with type aws:kms; change the type, or remove kmsKeyId",
      holds: ({ type, kmsKeyId }: { type: string; kmsKeyId?: string }) => kmsKeyId === undefined || type === "aws:kms",
    }),
  },
);

/** One segment of a prefix. It does not start with a dot, because URL parsers resolve `.` and `..`. */
const SEGMENT = "[A-Za-z0-9_-][A-Za-z0-9._-]*";

/** The fields of `spec.objectStore` and of `spec.restore.source`. */
export const bucketFields = {
  bucket: Type.String({
    minLength: 1,
    maxLength: 63,
    description: "Name of an existing bucket.",
    ...matching(
      "^[a-z0-9][a-z0-9.-]+[a-z0-9]$",
      "be a bucket name of 3 to 63 lower-case letters, digits, '-' and '.', without s3:// or a path",
    ),
  }),
  prefix: Type.Optional(
    Type.String({
      maxLength: 256,
      description: "Prefix of all keys, which the cluster id follows; Clusters may share it.",
      ...matching(
        `^(${SEGMENT}(/${SEGMENT})*/?)?$`,
        "be a path such as kafka/production, of letters, digits and '-_.', whose parts do not start with '/' or '.'",
      ),
    }),
  ),
  endpoint: Type.Optional(
    Type.String({
      minLength: 1,
      maxLength: 512,
      description: "URL of an S3-compatible server. If omitted, Amazon S3 in the region.",
      ...matching(
        "^https?://([A-Za-z0-9.-]+|\\[[0-9A-Fa-f:]+\\])(:[0-9]{1,5})?/?$",
        "be a URL such as https://s3.example.org:9000, without credentials, a bucket or a path",
      ),
    }),
  ),
  region: Type.Optional(
    Type.String({
      minLength: 1,
      maxLength: 63,
      "x-tidemark-default": DEFAULT_REGION,
      description: "Region of the bucket, with which requests are signed.",
      ...matching("^[A-Za-z0-9][A-Za-z0-9-]*$", "be a region such as eu-central-1"),
    }),
  ),
  forcePathStyle: Type.Optional(
    Type.Boolean({
      "x-tidemark-default": false,
      description: "Puts the bucket into the URL's path instead of its host name, as most self-hosted servers require.",
    }),
  ),
  credentials: credentialsSchema,
  caSecretName: Type.Optional(
    objectName(
      "A Secret in the Cluster's namespace whose ca.crt replaces the system's CAs for the endpoint. Brokers " +
        "reload it without a restart.",
    ),
  ),
  encryption: Type.Optional(encryptionSchema),
};

export const objectStoreSchema = closed(bucketFields, {
  description:
    "An S3 bucket for backup and tiered storage. Topics are tiered with remote.storage.enable; while any topic is " +
    "tiered, bucket, prefix and endpoint cannot be changed. Deleting the Cluster deletes no objects.",
  ...onKubernetes,
});

export type ObjectStoreSpec = Static<typeof objectStoreSchema>;
