import { type CreateCase, cluster, type Value } from "../../harness/kubernetes/case.ts";

const create = (says: string, spec: Value, refused?: string): CreateCase => ({
  says: `an object store with ${says}`,
  kind: "Cluster",
  spec: cluster({ objectStore: { bucket: "history", credentials: { secretName: "s3" }, ...spec } }),
  ...(refused === undefined ? {} : { refused }),
});

const ONE_SOURCE = "must have either secretName or podIdentity: true";
const role = { "eks.amazonaws.com/role-arn": "arn:aws:iam::111122223333:role/tidemark" };

/** The same case for `spec.objectStore` and `spec.restore.source`, each of which has a copy of the rules. */
function both(says: string, spec: Value, refused?: string): CreateCase[] {
  const store = create(says, spec, refused);
  const source = { bucket: "history", credentials: { secretName: "s3" }, ...spec };
  return [store, { ...store, says: `a restore source with ${says}`, spec: cluster({ restore: { source } }) }];
}

const azure = { provider: "Azure", account: "corp" };
const gcs = { provider: "GCS" };
const GKE = "projects/shop/locations/europe-west1/clusters/main";
const identity = (workloadIdentityProvider: string): Value => ({
  credentials: { podIdentity: true, workloadIdentityProvider },
});
const NEEDS_PROVIDER = "must have credentials.workloadIdentityProvider if and only if";

const providerCases: readonly CreateCase[] = [
  both("Azure and pod identity", { ...azure, credentials: { podIdentity: true } }),
  both("Azure and no account", { provider: "Azure" }, "must have an account if and only if"),
  both("an account and no provider", { account: "corp" }, "must have an account if and only if"),
  both("Azure and a region", { ...azure, region: "westeurope" }, "must not have region"),
  both("GCS and forcePathStyle", { ...gcs, forcePathStyle: false }, "must not have region"),
  both("GCS and encryption", { ...gcs, encryption: { type: "AES256" } }, "must not have region"),
  both("an underscore on GCS", { ...gcs, bucket: "a_b" }),
  both("an underscore on S3", { bucket: "a_b" }, "that its provider allows"),
  both("a dot on Azure", { ...azure, bucket: "a.b" }, "that its provider allows"),
  both("the account in the endpoint", { ...azure, endpoint: "http://azurite:10000/corp/" }),
  both("the container in the endpoint", { ...azure, endpoint: "https://a.test/history" }, "the path may be /ACCOUNT"),
  both("a SAS in the endpoint", { ...azure, endpoint: "https://a.test/?sig=a" }, "without credentials"),
  both("a GKE cluster", { ...gcs, ...identity(GKE) }),
  both("an identity pool", { ...gcs, ...identity("projects/1/locations/global/workloadIdentityPools/a/providers/b") }),
  both("the API server's audience", { ...gcs, ...identity("https://kubernetes.default.svc") }, "must be projects/"),
  both("GCS and no identity provider", { ...gcs, credentials: { podIdentity: true } }, NEEDS_PROVIDER),
  both("S3 and an identity provider", identity(GKE), NEEDS_PROVIDER),
].flat();

export const objectStoreCases: readonly CreateCase[] = [
  ...providerCases,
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
