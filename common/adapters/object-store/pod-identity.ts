import type { S3ClientConfig } from "@aws-sdk/client-s3";
import { fromHttp } from "@aws-sdk/credential-provider-http";
import { fromTokenFile } from "@aws-sdk/credential-provider-web-identity";
import { ObjectStoreError } from "../../ports/object-store.ts";

/**
 * The identity that the platform gives the pod. The SDK's default chain is not used, because it ends at the node's
 * metadata service, whose role belongs to every pod of the node.
 */
export function podIdentity(region: string): NonNullable<S3ClientConfig["credentials"]> {
  const { env } = process;
  if (env["AWS_WEB_IDENTITY_TOKEN_FILE"] !== undefined) {
    // With its own request handler, STS is not verified against the private CA of the store.
    const requestHandler = { connectionTimeout: 5000, requestTimeout: 10_000, throwOnRequestTimeout: true };
    return fromTokenFile({ clientConfig: { region, requestHandler } });
  }
  if (env["AWS_CONTAINER_CREDENTIALS_FULL_URI"] !== undefined) {
    return fromHttp();
  }
  throw new ObjectStoreError(
    "AccessDenied",
    "the pod has no identity; associate a role with the brokers' service account, then restart the pods",
  );
}
