import type { ObjectStoreSettings, S3Settings, StoreCredentials } from "#contract/object-store-settings.ts";
import type { OptionsReader } from "./options-reader.ts";

const S3_KEYS = [
  "kind",
  "endpoint",
  "region",
  "bucket",
  "prefix",
  "forcePathStyle",
  "encryption",
  "caFile",
  "credentials",
];

/** The field `objectStore` of an options file; null if it is absent. */
export function objectStoreOf(reader: OptionsReader, value: unknown): ObjectStoreSettings | null {
  if (value === undefined) return null;
  const store = reader.object(value, "objectStore", [...S3_KEYS, "path"]);
  const text = (key: string): string => reader.text(store[key], `objectStore.${key}`);
  const optionalText = (key: string): string | undefined => (store[key] === undefined ? undefined : text(key));
  if (store["kind"] === "directory") return { kind: "directory", path: text("path") };
  if (store["kind"] !== "s3") reader.fail("objectStore.kind must be s3 or directory");
  return {
    kind: "s3",
    endpoint: optionalText("endpoint"),
    region: text("region"),
    bucket: text("bucket"),
    prefix: text("prefix"),
    forcePathStyle: store["forcePathStyle"] === true,
    encryption: encryptionOf(reader, store["encryption"]),
    caFile: optionalText("caFile"),
    credentials: credentialsOf(reader, store["credentials"]),
  };
}

function encryptionOf(reader: OptionsReader, value: unknown): S3Settings["encryption"] {
  if (value === undefined) return undefined;
  const path = "objectStore.encryption";
  const { type, kmsKeyId } = reader.object(value, path, ["type", "kmsKeyId"]);
  if (type !== "AES256" && type !== "aws:kms") return reader.fail(`${path}.type must be AES256 or aws:kms`);
  return { type, kmsKeyId: kmsKeyId === undefined ? undefined : reader.text(kmsKeyId, `${path}.kmsKeyId`) };
}

function credentialsOf(reader: OptionsReader, value: unknown): StoreCredentials {
  const path = "objectStore.credentials";
  const { source, directory } = reader.object(value, path, ["source", "directory"]);
  if (source === "files") return { source, directory: reader.text(directory, `${path}.directory`) };
  if (source === "environment" || source === "podIdentity") return { source };
  return reader.fail(`${path}.source must be files, environment or podIdentity`);
}
