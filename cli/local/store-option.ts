import path from "node:path";
import { fileURLToPath } from "node:url";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { ObjectStoreSettings, S3Settings } from "#contract/object-store-settings.ts";

const PARAMETERS = [
  "endpoint",
  "region",
  "forcePathStyle",
  "encryption",
  "kmsKeyId",
  "caFile",
  "credentialsDirectory",
  "credentials",
];
const BUCKET = /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;
const PREFIX = /^([\w-][\w.-]*(\/[\w-][\w.-]*)*)?$/;
const EXAMPLE = "s3://BUCKET/PREFIX?endpoint=http://HOST:PORT";

/** The value is not repeated in the message, because it may contain credentials. */
function reject(problem: string): never {
  throw new TidemarkError("BAD_INPUT", problem);
}

/**
 * Reads `--store` or `--restore`: a directory, or `s3://BUCKET/PREFIX` with parameters. Endpoint and region default
 * to the environment variables of the AWS CLI.
 * @throws TidemarkError BAD_INPUT
 */
export function parseStoreOption(value: string, env: NodeJS.ProcessEnv, option = "--store"): ObjectStoreSettings {
  try {
    return storeSettings(value, env);
  } catch (error) {
    throw isTidemarkError(error) ? new TidemarkError("BAD_INPUT", `${option}: ${error.message}`) : error;
  }
}

function storeSettings(value: string, env: NodeJS.ProcessEnv): ObjectStoreSettings {
  if (value === "") reject(`must be a directory or a URL such as ${EXAMPLE}`);
  if (!/^[a-z][a-z0-9+]+:\//i.test(value)) return { kind: "directory", path: path.resolve(value) };
  const url = URL.parse(value) ?? reject(`is not a valid URL; use ${EXAMPLE}`);
  if (url.username !== "" || url.password !== "") {
    reject("must not contain credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  }
  if (url.protocol === "file:" && url.host === "") return { kind: "directory", path: path.resolve(fileURLToPath(url)) };
  if (url.protocol !== "s3:") reject(`must be a directory or a URL such as ${EXAMPLE}`);
  return s3Settings(url, env);
}

function s3Settings(url: URL, env: NodeJS.ProcessEnv): S3Settings {
  const parameters = url.searchParams;
  if ([...parameters.keys()].some((name) => !PARAMETERS.includes(name))) {
    reject(`has an unknown parameter; the parameters are ${PARAMETERS.join(", ")}`);
  }
  const given = (name: string, ...variables: string[]): string | undefined =>
    [parameters.get(name), ...variables.map((variable) => env[variable])].find(Boolean) ?? undefined;
  if (!BUCKET.test(url.host))
    reject(`the bucket must have 3 to 63 lower-case letters, digits, - and .; use ${EXAMPLE}`);
  const prefix = url.pathname.replace(/^\/|\/$/g, "");
  if (!PREFIX.test(prefix)) reject("the prefix must be a path of letters, digits, -, _ and .");
  const endpoint = endpointOf(given("endpoint", "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"));
  const region = given("region", "AWS_REGION", "AWS_DEFAULT_REGION") ?? "us-east-1";
  if (!/^[a-z0-9][a-z0-9-]*$/i.test(region)) reject("region must be a region such as eu-central-1");
  // Self-hosted servers rarely have a host name for each bucket.
  const pathStyle = given("forcePathStyle") ?? String(endpoint !== undefined);
  if (pathStyle !== "true" && pathStyle !== "false") reject("forcePathStyle must be true or false");
  const [caFile, directory] = [given("caFile"), given("credentialsDirectory")].map((one) => one && path.resolve(one));
  return {
    kind: "s3",
    endpoint,
    region,
    bucket: url.host,
    prefix,
    forcePathStyle: pathStyle === "true",
    encryption: encryptionOf(given("encryption"), given("kmsKeyId")),
    caFile,
    credentials: credentialsOf(given("credentials"), directory),
  };
}

function credentialsOf(source: string | undefined, directory: string | undefined): S3Settings["credentials"] {
  if (source === undefined) return directory === undefined ? { source: "environment" } : { source: "files", directory };
  if (directory !== undefined) reject("has both credentials and credentialsDirectory; remove one");
  return source === "instanceMetadata" ? { source } : reject("credentials must be instanceMetadata");
}

function endpointOf(value: string | undefined): string | undefined {
  if (value === undefined) return undefined;
  const url = URL.parse(value);
  if (url === null || !/^https?:$/.test(url.protocol) || url.href !== `${url.origin}/`) {
    reject("endpoint must be a URL such as https://s3.example.org:9000, without credentials, a bucket or a path");
  }
  return url.origin;
}

function encryptionOf(type: string | undefined, kmsKeyId: string | undefined): S3Settings["encryption"] {
  if (kmsKeyId !== undefined && type !== "aws:kms") reject("kmsKeyId needs encryption=aws:kms");
  if (type === undefined) return undefined;
  return type === "AES256" || type === "aws:kms" ? { type, kmsKeyId } : reject("encryption must be AES256 or aws:kms");
}
