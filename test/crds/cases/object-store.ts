import { type CreateCase, cluster, type Value } from "../case.ts";

const create = (says: string, spec: Value, refused?: string): CreateCase => ({
  says: `an object store with ${says}`,
  kind: "Cluster",
  spec: cluster({ objectStore: { bucket: "history", credentials: { secretName: "s3" }, ...spec } }),
  ...(refused === undefined ? {} : { refused }),
});

const ONE_SOURCE = "must have either secretName or podIdentity: true";
const role = { "eks.amazonaws.com/role-arn": "arn:aws:iam::111122223333:role/tidemark" };

export const objectStoreCases: readonly CreateCase[] = [
  create("a bucket and a Secret", {}),
  create("pod identity", { credentials: { podIdentity: true, serviceAccountAnnotations: role } }),
  create("no source of credentials", { credentials: {} }, ONE_SOURCE),
  create("annotations alone", { credentials: { serviceAccountAnnotations: role } }, ONE_SOURCE),
  create("two sources of credentials", { credentials: { secretName: "s3", podIdentity: true } }, ONE_SOURCE),
  create(
    "an annotation of the operator",
    { credentials: { podIdentity: true, serviceAccountAnnotations: { "tidemark.dev/spec-hash": "a" } } },
    "must not set keys under",
  ),
  ...["s3://history", "history/kafka", "History", "ab"].map((bucket) =>
    create(`the bucket ${bucket}`, { bucket }, "must be a bucket name"),
  ),
  ...["", "kafka", "kafka/eu-1.prod/"].map((prefix) => create(`the prefix "${prefix}"`, { prefix })),
  ...["/kafka", "/", "a//b", "a/../b", "a*"].map((prefix) =>
    create(`the prefix ${prefix}`, { prefix }, "must be a path such as kafka/production"),
  ),
  ...["https://s3.example.org", "http://s3.storage.svc:8333/", "https://[2001:db8::1]:9000"].map((endpoint) =>
    create(`the endpoint ${endpoint}`, { endpoint }),
  ),
  ...["s3.example.org", "https://key:secret@s3.example.org", "https://s3.example.org/history"].map((endpoint) =>
    create(`the endpoint ${endpoint}`, { endpoint }, "without credentials, a bucket or a path"),
  ),
  create("SSE-S3", { encryption: { type: "AES256" } }),
  create("SSE-KMS and the default key", { encryption: { type: "aws:kms" } }),
  create("SSE-S3 and a KMS key", { encryption: { type: "AES256", kmsKeyId: "a" } }, "only with type aws:kms"),
];
