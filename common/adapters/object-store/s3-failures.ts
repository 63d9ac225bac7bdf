import { isObjectStoreError, ObjectStoreError } from "../../ports/object-store.ts";

/** The fields of the SDK's errors, and of Node's. */
interface S3Error {
  readonly name?: string;
  readonly code?: string;
  readonly message?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
}

const BAD_CREDENTIALS = ["InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken"];
const WRONG_REGION = ["PermanentRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException"];
/** Status 400, but a retry can succeed. */
const TRANSIENT = ["RequestTimeout", "BadDigest", "InvalidDigest", "IncompleteBody", "KMS.ThrottlingException"];

export const statusOf = (error: unknown): number | undefined => (error as S3Error | null)?.$metadata?.httpStatusCode;

/** Only the error's code is shown: a store's message may repeat the access key or the signed headers. */
export function failureOf(error: unknown, location: string): ObjectStoreError {
  if (isObjectStoreError(error)) return error;
  const { name = "Error", code = name, message = "" } = (error ?? {}) as S3Error;
  const status = statusOf(error);
  const cause = `${code.replace(/[^\w.]/g, "").slice(0, 60)}${status === undefined ? "" : `, status ${status}`}`;
  const failure = (reason: ObjectStoreError["reason"], what: string, remedy: string): ObjectStoreError =>
    new ObjectStoreError(reason, `${location} ${what} (${cause}); ${remedy}`);
  if (name === "NoSuchBucket") return failure("BucketNotFound", "does not exist", "create the bucket");
  if (WRONG_REGION.includes(name) || status === 301) {
    return failure("Unsuitable", "is in another region", "correct the region or the endpoint");
  }
  if (name === "RequestTimeTooSkewed") return failure("AccessDenied", "rejects the time", "synchronize the clocks");
  if (BAD_CREDENTIALS.includes(name)) return failure("AccessDenied", "rejects the credentials", "correct them");
  if (name === "CredentialsProviderError") {
    return failure("AccessDenied", "needs credentials that the pod could not get", "check the pod's identity");
  }
  if (status === 401 || status === 403) {
    return failure("AccessDenied", "denies access", "check the credentials and the bucket policy");
  }
  if (status === undefined && /certificate/i.test(message)) {
    return failure("Unsuitable", "has a certificate that is not trusted", "provide its CA, or correct the endpoint");
  }
  if (status === undefined) return failure("Unavailable", "is unreachable", "check the endpoint and the network");
  if ((status >= 500 && status !== 501) || status === 408 || status === 429 || TRANSIENT.includes(name)) {
    return failure("Unavailable", "failed a request", "check the store's health");
  }
  return failure("Unsuitable", "rejects a request", "check the endpoint, path-style addressing and encryption");
}
